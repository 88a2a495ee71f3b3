// Package acceptance tests the simrun command on Go programs with a real Redis
// client. It is a module of its own, which keeps the client out of locksim's
// dependencies and the WebAssembly builds out of "go test ./...".
package acceptance

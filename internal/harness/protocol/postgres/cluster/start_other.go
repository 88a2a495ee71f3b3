//go:build !linux

package cluster

// Start fails, because backends can be stepped only on Linux.
func Start(Tools) (Cluster, error) { return nil, missing("Linux") }

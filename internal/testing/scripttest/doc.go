// Package scripttest tests the Node.js and Python runtimes on real interpreters
// and libraries. The tests have the build tag "interpreters", and
// .ci/steps/interpreters installs what they need and runs them.
package scripttest

// Package coordination runs simrun test on real clients of ZooKeeper and Consul. The tests have the build tag
// "coordination", and .ci/steps/coordination installs the clients and runs them.
package coordination

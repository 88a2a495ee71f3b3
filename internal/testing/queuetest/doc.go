// Package queuetest tests the consumers of AMQP queues and of Redis streams as queue workers. The tests with
// real clients have the build tag queues, and .ci/steps/queues runs them.
package queuetest

// Package mysqltest tests simrun against a real MySQL server, with drivers in four languages. The
// tests have the build tag "mysql", and .ci/steps/mysql installs what they need and runs them.
package mysqltest

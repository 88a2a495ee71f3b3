// Package nativetest tests the native runtime on C programs, the JVM, Ruby, PHP and
// psycopg2. The tests have the build tag "native", and .ci/steps/native installs
// what they need and runs them.
package nativetest

// Package mongotest tests simrun against a real MongoDB server, with drivers in four languages. The
// tests have the build tag "mongodb", and .ci/steps/mongodb installs what they need and runs them.
package mongotest

// Package outcomes runs simrun test on programs with a known answer: bugs that only their outcome
// reveals, their correct twins, and correct programs that tempt a checker into a false alarm. The
// answers are model-labelled. The tests have the build tag "outcomes", and .ci/steps/outcomes
// installs the client libraries and runs them.
package outcomes

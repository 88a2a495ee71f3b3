// Package corpus scores simrun test on publicly reported lock bugs, each on the
// real library before and after its fix. The tests have the build tag "corpus",
// and .ci/steps/corpus installs the libraries and runs them.
package corpus

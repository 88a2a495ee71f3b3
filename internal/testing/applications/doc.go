// Package applications runs simrun test on unchanged web services and queue workers, with requests
// and set-up. Each has a bug and a correct twin; the answers are model-labelled. The tests have the
// build tag "applications", and .ci/steps/applications installs the frameworks and runs them.
package applications

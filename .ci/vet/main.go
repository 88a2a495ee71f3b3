// Vet runs the analyzers of go vet on packages that it type-checks from source. For another
// GOOS that takes a fraction of the time, because go vet first compiles every dependency.
package main

import (
	"golang.org/x/tools/go/analysis/multichecker"
	"golang.org/x/tools/go/analysis/suite/vet"
)

func main() { multichecker.Main(vet.Suite...) }

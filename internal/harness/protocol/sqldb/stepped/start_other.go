//go:build !linux

package stepped

const needsLinux = "Linux; run simrun in a container or a VM"

// Start fails: the library needs Linux.
func Start(recipe *Recipe) (Server, error) { return nil, recipe.missing(needsLinux) }

// Binaries fails too.
func (r *Recipe) Binaries() (string, error) { return "", r.missing(needsLinux) }

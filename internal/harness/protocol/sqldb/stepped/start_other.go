//go:build !linux

package stepped

// Start fails: the library needs Linux.
func Start(recipe *Recipe) (Server, error) {
	return nil, recipe.missing("Linux; run simrun in a container or a VM")
}

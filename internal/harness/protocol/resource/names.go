package resource

import (
	"maps"
	"net/http"
	"net/url"
	"slices"

	"locksim/internal/harness/evidence"
)

// A query may choose a record, as in ?id=7, or only say how to read or write it, as in ?fields=n or ?token=3. A
// parameter chooses one if the program both reads and writes a path with the same value for it. One run learns that,
// and the later ones get it as a protocol option.

// namingOption returns the option that makes a query parameter a part of the names of the objects at a path.
func namingOption(path, parameter string) string {
	return "names=" + evidence.Family(path) + "?" + parameter
}

// objectOf returns the name of the object that a request is for.
func (c *conn) objectOf(r *http.Request) string {
	if c.host == c.server.Name() {
		return c.host
	}
	path, naming := c.host+r.URL.Path, url.Values{}
	for parameter, values := range r.URL.Query() {
		if c.client.Option(namingOption(path, parameter)) {
			naming[parameter] = values
		}
	}
	if len(naming) == 0 {
		return path
	}
	return path + "?" + naming.Encode()
}

// argument is a query parameter with its value, in a read of a path.
type argument struct{ path, parameter, value string }

// learnNames notes the query of a call, and adds an option for each parameter that a write shares with an earlier read.
func (c *conn) learnNames(x *call) {
	if x.http == nil || x.write.Strict || c.host == c.server.Name() {
		return
	}
	log, path, query := c.client.Log(), c.host+x.http.URL.Path, x.http.URL.Query()
	for _, parameter := range slices.Sorted(maps.Keys(query)) {
		a, option := argument{path, parameter, query.Get(parameter)}, namingOption(path, parameter)
		if x.readOnly {
			c.state.readWith[a] = true
		} else if c.state.readWith[a] && !c.client.Option(option) {
			log.Learn(evidence.Reading{Option: option})
		}
	}
}

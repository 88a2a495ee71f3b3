package httpfile

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

var (
	trailingPort = regexp.MustCompile(`:\d*$`)
	defaultPort  = regexp.MustCompile(`:(80|443)$`)
	loopback     = regexp.MustCompile(`^(127\.0\.0\.1|0\.0\.0\.0|\[::1?\])(:|$)`)
	// privateHost matches the names and addresses of a developer's own network.
	privateHost = regexp.MustCompile(`^[^.]*$|\.(localhost|local|test)$|^(10|127|192\.168|172\.(1[6-9]|2\d|3[01]))\.[\d.]+$`)
	// site matches the domain that an organization has registered, such as example.com or example.co.uk.
	site = regexp.MustCompile(`[^.]+\.((com?|org|net|ac|gov|edu)\.\w\w|[^.]+)$`)
)

// ownHost is that of a request that has only a path.
const ownHost = "localhost"

func withoutPort(host string) string { return trailingPort.ReplaceAllString(host, "") }

func canonicalHost(host string) string {
	host, _, _ = strings.Cut(scheme.ReplaceAllString(strings.ToLower(host), ""), "/")
	return loopback.ReplaceAllString(defaultPort.ReplaceAllString(host, ""), ownHost+"$2")
}

// hostName is canonicalHost for a .http file, whose ports select among those of the program.
func hostName(host string) string { return withoutPort(canonicalHost(host)) }

// keepService marks the source's requests to other hosts than the service's. Two hosts with one identity are the same.
// page is the host of the page that a browser showed, or "".
func (s *source) keepService(identity func(host string) string, page string) (service []string, others bool) {
	hostOf := func(q *request) string { return cmp.Or(q.base, identity(q.host)) }
	var hosts []string
	weights, routes := map[string]int{}, map[string]bool{}
	candidates := slices.DeleteFunc(slices.Clone(s.requests[s.first:]), func(q *request) bool {
		_, isForeign := q.problem.(foreign)
		return isForeign || hostOf(q) == ""
	})
	for _, q := range candidates {
		host := hostOf(q)
		if weights[host] == 0 {
			hosts = append(hosts, host)
		}
		if route := q.method + " " + host + q.route(); !routes[route] { // Analytics send many requests to few routes.
			routes[route] = true
			weights[host] += q.weight()
		}
	}
	slices.SortStableFunc(hosts, func(a, b string) int {
		return cmp.Or(nearness(b, page)-nearness(a, page), weights[b]-weights[a])
	})
	service = likeliest(hosts)
	if len(s.Hosts) > 0 {
		service = slices.DeleteFunc(slices.Clone(hosts), func(host string) bool {
			return !slices.ContainsFunc(s.Hosts, func(given string) bool {
				return given == host || identity(given) == host || identity(given) == withoutPort(host)
			})
		})
	}
	for _, q := range candidates {
		if host := hostOf(q); host != ownHost && !slices.Contains(service, host) {
			q.problem, others = foreign(fmt.Sprintf("it goes to another host, %.80s", host)), true
		}
	}
	if others && len(s.Hosts) == 0 {
		s.announce("of %d hosts, %.120s is taken for the service; --race-host names another", len(hosts), strings.Join(service, " or "))
	}
	return service, others
}

// likeliest returns the first of some hosts. An undefined variable and a local address are two ways to write one service.
func likeliest(hosts []string) []string {
	isVariable := func(host string) bool { return strings.HasPrefix(host, "{{") }
	for _, host := range hosts {
		if isVariable(host) != isVariable(hosts[0]) && privateHost.MatchString(withoutPort(host)) {
			return []string{hosts[0], host}
		}
	}
	return hosts[:min(1, len(hosts))]
}

// nearness ranks a developer's own machine above the site of the page, and that above the rest.
func nearness(host, page string) int {
	switch name := withoutPort(host); {
	case privateHost.MatchString(name) || strings.HasPrefix(name, "{{"):
		return 2
	case site.FindString(name) == site.FindString(hostName(page)):
		return 1
	}
	return 0
}

// weight says how much a request speaks for its host. The server of a single-page application has pages, but takes no writes.
func (q *request) weight() int {
	const page, read, write = 1, 4, 12
	switch {
	case !q.onlyReads():
		return write
	case q.isPage:
		return page
	}
	return read
}

func (q *request) onlyReads() bool { return q.method == "GET" || q.method == "HEAD" }

// keepRecordedService is keepService for an export, whose port need not be the one that the program listens on.
func (s *source) keepRecordedService(page string) {
	service, others := s.keepService(canonicalHost, page)
	for _, host := range service {
		if strings.HasPrefix(host, "{{") {
			s.announce("%.60s has no value, so it stands for the service; if it has a path, set it with --env", host)
		} else if !others && len(s.Hosts) == 0 {
			s.announce("%.80s is taken for the service", host)
		}
	}
	for _, q := range s.requests[s.first:] {
		for i, h := range q.headers {
			switch strings.ToLower(h.name) {
			case "host":
				q.headers[i].value = withoutPort(h.value)
			case "origin", "referer": // CSRF checks compare them with the host.
				if rest, found := strings.CutPrefix(scheme.ReplaceAllString(h.value, ""), q.host); found && (rest == "" || rest[0] == '/') {
					q.headers[i].value = "http://" + withoutPort(q.host) + rest
				}
			}
		}
		q.host = withoutPort(q.host)
	}
}

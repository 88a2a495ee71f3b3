package httpfile

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"
)

// jar holds a caller's cookies, as in RFC 6265. That of net/http would expire them by the real clock. Domain and Secure
// are ignored, because there is one service, and its HTTPS is served as HTTP.
type jar []*http.Cookie

// save returns the names of the cookies that the response to a request for a path sets.
func (j *jar) save(path string, response http.Header, now time.Time) (set []string) {
	for _, line := range response.Values("Set-Cookie") {
		pair, attributes, _ := strings.Cut(line, ";")
		name, value, named := strings.Cut(pair, "=")
		c, err := http.ParseSetCookie("name=value;" + attributes) // Browsers take names and values that Go refuses.
		if err != nil || !named {
			continue
		}
		c.Name, c.Value = strings.TrimSpace(name), strings.TrimSpace(value)
		if !strings.HasPrefix(c.Path, "/") {
			c.Path = cmp.Or(path[:max(0, strings.LastIndex(path, "/"))], "/")
		}
		if c.MaxAge != 0 {
			const longest = 400 * 24 * 60 * 60 // Browsers keep a cookie for at most 400 days.
			c.Expires = now.Add(time.Duration(min(c.MaxAge, longest)) * time.Second)
		}
		*j = append(slices.DeleteFunc(*j, func(old *http.Cookie) bool { return old.Name == c.Name && old.Path == c.Path }), c)
		if isLive(c, now) {
			set = append(set, c.Name)
		}
	}
	return set
}

func isLive(c *http.Cookie, now time.Time) bool { return c.Expires.IsZero() || now.Before(c.Expires) }

// addTo puts the cookies for a request into it. They replace those of the same name, which a pasted request has from an old session.
func (j jar) addTo(wire string, now time.Time) string {
	head, body, _ := strings.Cut(wire, "\r\n\r\n")
	lines := strings.Split(head, "\r\n")
	_, target, _ := strings.Cut(lines[0], " ")
	path := target[:strings.IndexAny(target+" ", "? ")]
	cookies := slices.DeleteFunc(slices.Clone(j), func(c *http.Cookie) bool {
		return path != c.Path && !strings.HasPrefix(path, strings.TrimSuffix(c.Path, "/")+"/")
	})
	if len(cookies) == 0 {
		return wire
	}
	slices.SortStableFunc(cookies, func(a, b *http.Cookie) int { return len(b.Path) - len(a.Path) })
	var others, pairs []string
	for _, line := range lines {
		name, value, _ := strings.Cut(line, ":")
		if !strings.EqualFold(name, "Cookie") {
			others = append(others, line)
			continue
		}
		for pair := range strings.SplitSeq(value, ";") {
			pair = strings.TrimSpace(pair)
			if pair != "" && !slices.ContainsFunc(cookies, func(c *http.Cookie) bool { return strings.HasPrefix(pair, c.Name+"=") }) {
				pairs = append(pairs, pair)
			}
		}
	}
	for _, c := range cookies {
		if isLive(c, now) {
			pairs = append(pairs, c.Name+"="+c.Value)
		}
	}
	if len(pairs) > 0 {
		others = append(others, "Cookie: "+strings.Join(pairs, "; "))
	}
	return strings.Join(others, "\r\n") + "\r\n\r\n" + body
}

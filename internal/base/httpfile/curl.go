package httpfile

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

var (
	curlCommand = regexp.MustCompile(`^\s*(\$ )?(?i:curl(\.exe)?)([\s\x{a0}]|$)`)
	anyScheme   = regexp.MustCompile(`^[\w+]+://`)
	curlMethod  = regexp.MustCompile(`^[\w-]+$`)
	// glob matches what makes curl send several requests, or drop the braces.
	glob        = regexp.MustCompile(`(^|[^\\])(\{|\[\w+-\w+(:\d+)?\])`)
	escapedGlob = strings.NewReplacer(`\[`, "[", `\]`, "]", `\{`, "{", `\}`, "}")
)

var (
	// longNames holds the short options.
	longNames = map[byte]string{
		'X': "request", 'H': "header", 'd': "data", 'F': "form", 'u': "user", 'b': "cookie", 'G': "get", 'I': "head", 'g': "globoff",
		'A': "user-agent", 'e': "referer", 'L': "location", 'k': "insecure", 's': "silent", 'S': "show-error", 'v': "verbose",
		'i': "include", 'f': "fail", 'N': "no-buffer", '#': "progress-bar", 'O': "remote-name", '4': "ipv4", '6': "ipv6",
		'o': "output", 'w': "write-out", 'D': "dump-header", 'm': "max-time", 'c': "cookie-jar",
	}
	// These options are about curl's output or its connection, and leave the request as it is.
	ignoredSwitches = strings.Fields(`insecure silent show-error verbose include show-headers fail fail-with-body no-buffer progress-bar
		no-progress-meter remote-name ipv4 ipv6 http1.1 http2 path-as-is basic location location-trusted`)
	ignoredOptions = strings.Fields(`output write-out dump-header max-time connect-timeout max-redirs cacert noproxy`)
	valueOptions   = strings.Fields(`request url header data data-ascii data-raw data-binary data-urlencode json form form-string
		user oauth2-bearer cookie cookie-jar user-agent referer`)
)

// curl is a command while it is read.
type curl struct {
	*source
	request
	address      string
	data         []string
	parts        []string
	cookies      []string
	get, globOff bool
	json         bool
	// implied holds the headers that options add, unless --header has them.
	implied []header
}

func (s *source) readCurl(text string) error {
	all, err := splitCommands(text)
	if err != nil {
		return err
	}
	for _, words := range all {
		if words[0] == "$" && len(words) > 1 { // The prompt has been copied too.
			words = words[1:]
		}
		if !curlCommand.MatchString(words[0]) {
			return fmt.Errorf("%.40q follows a curl command: want \\ at the end of a line that goes on, and ### before another request",
				words[0])
		}
		c := &curl{source: s}
		if err := c.read(words[1:]); err != nil {
			return fmt.Errorf("curl: %w", err)
		}
		if err := s.add(&c.request); err != nil {
			return err
		}
	}
	return nil
}

func (c *curl) read(words []string) error {
	for len(words) > 0 {
		word := words[0]
		words = words[1:]
		name, isLong := strings.CutPrefix(word, "--")
		switch {
		case isLong:
		case len(word) < 2 || word[0] != '-':
			name, words = "url", slices.Insert(words, 0, word)
		default:
			name = longNames[word[1]]
			if attached := word[2:]; attached != "" && takesValue(name) {
				words = slices.Insert(words, 0, attached)
			} else if attached != "" {
				words = slices.Insert(words, 0, "-"+attached)
			}
			word = word[:2]
		}
		if !takesValue(name) {
			if !c.turnOn(name) {
				return fmt.Errorf("the option %.40s is not understood: want -X, -H, -d, --data-raw, --data-binary, --data-urlencode, "+
					"--json, -F, -u, -b, -G or --url", word)
			}
			continue
		}
		if len(words) == 0 {
			return fmt.Errorf("%s: want a value after it", word)
		}
		if !slices.Contains(ignoredOptions, name) {
			if err := c.set(name, words[0]); err != nil {
				return fmt.Errorf("%.40s: %w", word, err)
			}
		}
		words = words[1:]
	}
	return c.finish()
}

func takesValue(name string) bool {
	return slices.Contains(valueOptions, name) || slices.Contains(ignoredOptions, name)
}

func (c *curl) turnOn(name string) (known bool) {
	switch name {
	case "get":
		c.get = true
	case "head":
		c.method = cmp.Or(c.method, "HEAD")
	case "globoff":
		c.globOff = true
	case "compressed":
		c.imply("Accept-Encoding", "deflate, gzip")
	default:
		return slices.Contains(ignoredSwitches, name)
	}
	return true
}

// imply lets the last option for a header win.
func (c *curl) imply(name, value string) {
	c.implied = slices.Insert(c.implied, 0, header{name, value})
}

func (c *curl) set(name, value string) (err error) {
	if c.path != "" || name == "url" {
		value, err = c.expand(value)
	} else {
		value, err = c.expandKnown(value)
	}
	if err != nil {
		return err
	}
	switch name {
	case "url":
		if c.address != "" {
			return errors.New("this would be a second URL: want one, and quotes around a value with spaces")
		}
		c.address = value
	case "request":
		if !curlMethod.MatchString(value) {
			return errors.New("want a method, such as POST")
		}
		c.method = value
	case "header":
		return c.addHeader(value)
	case "user":
		if !strings.Contains(sampled(value), ":") {
			return errors.New("curl would ask for the password: want user:password")
		}
		if !placeholder.MatchString(value) { // Otherwise the session encodes it.
			value = base64.StdEncoding.EncodeToString([]byte(value))
		}
		c.imply("Authorization", "Basic "+value)
	case "oauth2-bearer":
		c.imply("Authorization", "Bearer "+value)
	case "user-agent":
		c.imply("User-Agent", value)
	case "referer":
		c.imply("Referer", strings.TrimSuffix(value, ";auto"))
	case "cookie-jar":
		c.jars = append(c.jars, value)
	case "cookie":
		return c.addCookies(value)
	case "form", "form-string":
		return c.addPart(value, name == "form-string")
	default:
		return c.addData(name, value)
	}
	return nil
}

func (c *curl) addHeader(text string) error {
	name, isEmpty := strings.CutSuffix(text, ";")
	if isEmpty && !strings.Contains(name, ":") {
		text = name + ":"
	}
	parts := headerLine.FindStringSubmatch(strings.TrimSpace(text))
	switch {
	case parts == nil:
		return fmt.Errorf("%.40q: want a header such as Accept: */*", text)
	case parts[2] == "" && !isEmpty:
		c.omitted = append(c.omitted, strings.ToLower(parts[1]))
	default:
		c.headers = append(c.headers, header{parts[1], parts[2]})
	}
	return nil
}

func (c *curl) addCookies(value string) error {
	switch {
	case strings.Contains(value, "="):
		c.cookies = append(c.cookies, value)
	case value != "" && !slices.Contains(c.jars, value): // Cookies carry over anyway.
		return errors.New("a file of cookies is not read: want NAME=VALUE, or an earlier request that logs in")
	}
	return nil
}

func (c *curl) finish() error {
	if c.address == "" {
		return errors.New("there is no URL")
	}
	if !c.globOff {
		if glob.MatchString(sampled(c.address)) {
			return errors.New("the URL has a range or braces, which curl expands: want --globoff to send them as they are")
		}
		c.address = escapedGlob.Replace(c.address)
	}
	if anyScheme.MatchString(c.address) && !scheme.MatchString(c.address) {
		return errors.New("the URL has another scheme: want http or https")
	}
	if err := cmp.Or(c.setAddress(c.address), c.setBody()); err != nil {
		return err
	}
	if len(c.cookies) > 0 {
		c.imply("Cookie", strings.Join(c.cookies, ";"))
	}
	for _, h := range append(c.implied, header{"User-Agent", "curl"}, header{"Accept", "*/*"}) {
		if !headerLine.MatchString(h.name + ": " + h.value) {
			return fmt.Errorf("the header %s would have a control character", h.name)
		}
		c.fallBack(h.name, h.value)
	}
	c.method = cmp.Or(c.method, "GET")
	return nil
}

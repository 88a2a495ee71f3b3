package secret

import (
	"encoding/base64"
	"encoding/json"
	"regexp"
	"strings"
)

var (
	secretName = regexp.MustCompile(`(?i)(token|secret|pass(word|wd|phrase|code)|pwd|authorization|authentication|signature|credentials?|` +
		`(api|access|secret|private|auth|app|subscription|license|functions|admin)[_-]?key|sess(ion)?[_-]?(id|key)?|jwt|bearer|[cx]srf|` +
		`(^|[\W_])(pass|pw|auth|sid|sig|otp|pin|cvv|cvc|refresh))([_-]?(confirm(ation)?|hash|\d+))?(\]|%5D)?$`)
	// label matches a name up to its value in a header, a query, a form, JSON, XML, SQL or a multipart body.
	label = regexp.MustCompile(`([\w%\[\]-]+)(?:\\?["']?[ \t]*[:=>][ \t]*|"\r?\n\r?\n)(?i:(?:Bearer|Basic|Token|JWT|Api-?Key) +)?`)
	// labelled has a group for each way to quote the value.
	labelled   = regexp.MustCompile(`^(?:"((?:\\.|[^"\\\n])*)"|'([^'\n]*)'|\\"([^\\\n]*)\\"|([^\s&;,"'<}\])]+))`)
	headerLine = regexp.MustCompile(`(?im)^(cookie|(?:proxy-)?authorization)[: \t]+([^\r\n]+)`)
	// evident matches what is a credential under any name: a JWT, the password in a URL, and a long key or code in a query.
	evident = regexp.MustCompile(`(eyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]*)|://[^\s/:@"]*:([^\s/@"]+)@|[?&](?:key|code)=([\w%.~-]{20,})`)
)

// IsName reports whether a header, a field or a variable of that name holds a credential.
func IsName(name string) bool { return secretName.MatchString(name) }

// namedValues returns the start and the end of each value that follows the name of a credential.
func namedValues(text string) (spans [][2]int) {
	end := 0
	for _, at := range label.FindAllStringSubmatchIndex(text, -1) {
		if at[1] < end || !IsName(text[at[2]:at[3]]) {
			continue
		}
		groups := labelled.FindStringSubmatchIndex(text[at[1]:])
		for i := 2; i < len(groups); i += 2 {
			if groups[i] >= 0 {
				end = at[1] + groups[i+1]
				spans = append(spans, [2]int{at[1] + groups[i], end})
			}
		}
	}
	return spans
}

// Scan adds the credentials in the text of a request.
func (s *Set) Scan(text string) {
	for _, at := range namedValues(text) {
		value := text[at[0]:at[1]]
		if value == "null" || value == "true" || value == "false" {
			continue
		}
		s.Add(value)
		var decoded string
		if json.Unmarshal([]byte(`"`+value+`"`), &decoded) == nil {
			s.Add(decoded)
		}
	}
	for _, groups := range evident.FindAllStringSubmatch(text, -1) {
		s.Add(groups[1:]...)
	}
	for _, line := range headerLine.FindAllStringSubmatch(text, -1) {
		if strings.EqualFold(line[1], "cookie") {
			s.addCookies(line[2])
		} else {
			s.addAuthorization(line[2])
		}
	}
}

func (s *Set) addCookies(pairs string) {
	for pair := range strings.SplitSeq(pairs, ";") {
		if _, value, _ := strings.Cut(pair, "="); isDistinctive(value) {
			s.Add(strings.Trim(value, `" `))
		}
	}
}

func (s *Set) addAuthorization(value string) {
	scheme, credentials, _ := strings.Cut(value, " ")
	s.Add(credentials)
	if !strings.EqualFold(scheme, "Basic") {
		return
	}
	if decoded, err := base64.StdEncoding.DecodeString(credentials); err == nil {
		credentials = string(decoded)
	}
	user, password, _ := strings.Cut(credentials, ":")
	if password == "" { // An API key takes the place of the user.
		password = user
	}
	s.Add(password)
}

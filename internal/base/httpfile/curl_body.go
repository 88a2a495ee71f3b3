package httpfile

import (
	"cmp"
	"errors"
	"net/url"
	"path"
	"regexp"
	"strings"
)

// boundary is fixed, where curl draws one, so that a request is the same in every run.
const boundary = "------------------------6c6f636b73696d21"

var (
	formField = regexp.MustCompile(`(?s)^([^=]+)=([@<]?)("(?:\\.|[^"\\])*"|[^;]*)((?:;.*)?)$`)
	formExtra = regexp.MustCompile(`^;\s*(type|filename)=("(?:\\.|[^"\\])*"|[^;]*(?:;\s*charset=[^;]*)?)`)
	// fileTypes are those that curl knows.
	fileTypes = map[string]string{
		".gif": "image/gif", ".jpg": "image/jpeg", ".jpeg": "image/jpeg", ".png": "image/png", ".svg": "image/svg+xml",
		".txt": "text/plain", ".htm": "text/html", ".html": "text/html", ".pdf": "application/pdf", ".xml": "application/xml",
	}
	quotedName = strings.NewReplacer(`"`, "%22", "\r", "%0D", "\n", "%0A")
)

// addData takes the value of --json, or of --data and its relatives.
func (c *curl) addData(option, value string) (err error) {
	name, isFile := strings.CutPrefix(value, "@")
	switch {
	case option == "data-urlencode":
		value, err = c.encodeField(value)
	case isFile && option != "data-raw":
		value, err = c.readData(name)
		if option == "data" || option == "data-ascii" {
			value = strings.NewReplacer("\r", "", "\n", "").Replace(value)
		}
	}
	if option == "json" && len(c.data) > 0 {
		c.data[len(c.data)-1] += value
	} else {
		c.data = append(c.data, value)
	}
	c.json = c.json || option == "json"
	return err
}

func (c *curl) readData(name string) (string, error) {
	if name == "-" {
		return "", errors.New("the standard input is not read: want the data itself, or @FILE")
	}
	return c.include(name)
}

// encodeField reads content, =content, name=content, @file or name@file.
func (c *curl) encodeField(field string) (encoded string, err error) {
	name, content, found := strings.Cut(field, "=")
	if !found {
		name, content, found = strings.Cut(field, "@")
		if found {
			content, err = c.readData(content)
		} else {
			name, content = "", field
		}
	}
	if name != "" {
		name += "="
	}
	return name + percentEncoded(content, url.QueryEscape), err
}

func (c *curl) addPart(field string, isLiteral bool) (err error) {
	errForm := errors.New("want name=value, name=@FILE or name=<FILE, followed at most by ;type= and ;filename=")
	parts := formField.FindStringSubmatch(field)
	if parts == nil {
		return errForm
	}
	name, kind, content, rest := parts[1], parts[2], unquoted(parts[3]), parts[4]
	if isLiteral {
		kind, content, rest = "", field[len(name)+1:], ""
	}
	extras := map[string]string{}
	if kind == "@" {
		extras["filename"] = path.Base(content)
		extras["type"] = cmp.Or(fileTypes[strings.ToLower(path.Ext(content))], "application/octet-stream")
	}
	for rest != "" {
		extra := formExtra.FindStringSubmatch(rest)
		if extra == nil {
			return errForm
		}
		extras[extra[1]], rest = unquoted(extra[2]), rest[len(extra[0]):]
	}
	if kind != "" {
		content, err = c.readData(content)
	}
	head := `Content-Disposition: form-data; name="` + quotedName.Replace(name) + `"`
	if filename, found := extras["filename"]; found {
		head += `; filename="` + quotedName.Replace(filename) + `"`
	}
	if extras["type"] != "" {
		head += "\r\nContent-Type: " + extras["type"]
	}
	c.parts = append(c.parts, "--"+boundary+"\r\n"+head+"\r\n\r\n"+content+"\r\n")
	return err
}

func unquoted(word string) string {
	if len(word) < 2 || word[0] != '"' || word[len(word)-1] != '"' {
		return strings.TrimSpace(word)
	}
	return strings.NewReplacer(`\"`, `"`, `\\`, `\`).Replace(word[1 : len(word)-1])
}

func (c *curl) setBody() error {
	data := strings.Join(c.data, "&")
	if c.json {
		c.imply("Accept", "application/json")
		c.imply("Content-Type", "application/json")
	}
	switch {
	case len(c.parts) > 0 && (len(c.data) > 0 || c.get):
		return errors.New("-F goes with neither --data nor -G")
	case len(c.parts) > 0:
		given, _ := c.header("Content-Type")
		c.removeHeader("Content-Type")
		c.imply("Content-Type", cmp.Or(given, "multipart/form-data")+"; boundary="+boundary)
		c.body = strings.Join(c.parts, "") + "--" + boundary + "--\r\n"
	case len(c.data) == 0:
		return nil
	case c.get:
		separator := "?"
		if strings.Contains(c.target, "?") {
			separator = "&"
		}
		c.target += separator + outsidePlaceholders(data, escapeURL)
		return nil
	default:
		c.body, c.implied = data, append(c.implied, header{"Content-Type", formType})
	}
	c.method = cmp.Or(c.method, "POST")
	return nil
}

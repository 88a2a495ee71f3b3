package httpfile

import "strings"

// field is one of a form. Only those of a multipart form have a file name or a type.
type field struct{ name, value, filename, kind string }

func (q *request) setForm(fields []field, escape func(string) string) {
	var pairs []string
	for _, f := range fields {
		pairs = append(pairs, percentEncoded(f.name, escape)+"="+percentEncoded(f.value, escape))
	}
	q.body = strings.Join(pairs, "&")
	q.fallBack("Content-Type", formType)
}

func (q *request) setMultipart(fields []field) {
	var body strings.Builder
	for _, f := range fields {
		body.WriteString("--" + boundary + "\r\n" + `Content-Disposition: form-data; name="` + quotedName.Replace(f.name) + `"`)
		if f.filename != "" {
			body.WriteString(`; filename="` + quotedName.Replace(f.filename) + `"`)
		}
		if f.kind != "" {
			body.WriteString("\r\nContent-Type: " + f.kind)
		}
		body.WriteString("\r\n\r\n" + f.value + "\r\n")
	}
	q.body = body.String() + "--" + boundary + "--\r\n"
	q.removeHeader("Content-Type")
	q.headers = append(q.headers, header{"Content-Type", "multipart/form-data; boundary=" + boundary})
}

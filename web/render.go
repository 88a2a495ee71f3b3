package web

import (
	"io"
	"strings"

	"locksim/internal/base/escape"
)

// render executes a template. html/template leaves control characters as they are, so they are
// escaped here, as on a terminal.
func render(w io.Writer, name string, data any) error {
	var text strings.Builder
	if err := pages.ExecuteTemplate(&text, name, data); err != nil {
		return err
	}
	// The embedded files have CRLF line ends in some Windows checkouts.
	_, err := io.WriteString(w, escape.Text(strings.ReplaceAll(text.String(), "\r\n", "\n")))
	return err
}

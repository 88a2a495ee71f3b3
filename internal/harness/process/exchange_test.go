package process

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/base/httpfile"
	"locksim/internal/harness/evidence"
)

// A runtime may mask the timestamps in what is only displayed, which would corrupt a token.
func TestResponseThatCarriesOverIsExact(t *testing.T) {
	v := &visitor{visitors: &visitors{host: &host{program: &Program{Options: Options{Requests: make([]string, 2)}}}}}
	displays := func(position int, template httpfile.Template, data string) bool {
		return (&exchange{Exchange: &evidence.Exchange{Position: position}, visitor: v, template: template}).OnlyDisplays([]byte(data))
	}
	require.False(t, displays(0, httpfile.Template{Used: true}, "{}"))
	require.False(t, displays(0, httpfile.Template{Cookies: true}, "Set-Cookie: a=1"))
	require.True(t, displays(0, httpfile.Template{Cookies: true}, "Date: now"))
	require.True(t, displays(1, httpfile.Template{Cookies: true}, "Set-Cookie: a=1"))
}

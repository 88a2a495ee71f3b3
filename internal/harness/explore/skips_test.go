package explore_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/base/httpfile"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/rules"
	"locksim/internal/harness/runner"
)

// serveByRole has the paths /role/verb. A login writes nothing, and its token is the role.
func serveByRole(p proc) {
	serveBytes(p, func(text string) string {
		r, err := httpfile.ParseWire(text)
		if err != nil || strings.HasSuffix(r.URL.RawQuery, "=") {
			return response(http.StatusBadRequest, "", "")
		}
		role, verb, _ := strings.Cut(r.URL.Path[1:], "/")
		switch {
		case verb == "login":
			return response(http.StatusOK, "", `{"token": "`+role+`"}`)
		case r.Header.Get("Authorization") != role:
			return response(http.StatusForbidden, "", "")
		}
		return response(market{}.handle(p, verb, role), "", "")
	})
}

// raceByRole tests a Postman collection in which each login sets {{token}}, and {{seat}} is empty.
func raceByRole(t *testing.T, paths ...string) outcome {
	var items []string
	for _, path := range paths {
		rest := `, "header": [{"key": "Authorization", "value": "{{token}}"}]}`
		if strings.HasSuffix(path, "/login") {
			rest = `}, "event": [{"listen": "test", "script": {"exec": "pm.environment.set('token', pm.response.json().token)"}}]`
		}
		items = append(items, fmt.Sprintf(`{"request": {"method": "POST", "url": "localhost/%s"%s}`, path, rest))
	}
	file := filepath.Join(t.TempDir(), "api.json")
	require.NoError(t, os.WriteFile(file, []byte(`{"variable": [{"key": "seat", "value": ""}], "item": [`+strings.Join(items, ",")+`]}`), 0o600))
	reader := httpfile.Reader{Collecting: true}
	require.NoError(t, reader.Read(file))
	target := targetOf(serveByRole)
	target.Program.Requests, target.Raced = reader.Requests(), true
	target.Collection = &runner.Collection{Unread: reader.Skipped, Empty: reader.EmptyVariables()}
	report, err := explore.Test(t.Context(), target, fewFaults)
	require.NoError(t, err)
	return outcomeOf(t, report)
}

func TestRefusedRequestIsTriedWithAnotherLogin(t *testing.T) {
	t.Parallel()
	for _, paths := range [][]string{
		{"guest/login", "host/login", "host/claim", "guest/redeem", "admin/redeem"},
		{"host/login", "host/claim", "guest/redeem", "guest/login", "admin/redeem"},
	} {
		o := raceByRole(t, paths...)
		require.Equal(t, []string{"POST /admin/redeem"}, o.Collection.Skipped)
		require.Equal(t, []string{"accepts-twice"}, o.rules(rules.Error))
		require.Contains(t, o.text, "so it is tested after POST /guest/login")
	}
}

func TestSkippedRequestNamesItsEmptyVariable(t *testing.T) {
	t.Parallel()
	o := raceByRole(t, "host/login", "host/claim?seat={{seat}}")
	require.Contains(t, o.text, "400 Bad Request; {{seat}} is empty: want --env seat=VALUE")
	require.NotContains(t, o.text, "--setup")
	require.Contains(t, raceByRole(t, "host/login", "host/claim?seat=").text, "--setup")
}

func TestSkippedRequestsWithOneTitleAreAllListed(t *testing.T) {
	t.Parallel()
	o := raceByRole(t, "host/login", "host/claim", "host/{{seat}}?a=1", "host/{{seat}}?a=2", "host/{{seat}}?a=2")
	require.Len(t, o.Collection.Skipped, 2)
	require.Contains(t, o.text, "--env seat=VALUE")
}

package testreport

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestName(t *testing.T) {
	classPath := strings.Repeat("lib/some.jar:", 9)
	for want, command := range map[string][]string{
		"uvicorn app:api":        {"uvicorn", "app:api"},
		"java … acme.Main daily": {"/usr/lib/jvm/bin/java", "-cp", classPath, "acme.Main", "daily"},
		"shop.jar":               {"java", "-jar", strings.Repeat("folder/", 9) + "shop.jar"},
		"java … Main":            {"java", "-cp", classPath, strings.Repeat("acme.", 9) + "Main"},
		"java":                   {"java", classPath},
		`node -e a\nb`:           {"node", "-e", "a\nb"},
	} {
		require.Equal(t, want, Options{Program: command[0], Command: command}.name())
	}
	require.Equal(t, "worker.py", Options{Program: "worker.py"}.name())
	require.Equal(t, "this folder", Options{Program: "."}.name())
}

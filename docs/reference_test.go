// Package docs_test keeps the generated tables of the manual in step with the code.
// Regenerate them with: go test ./docs -update
package docs_test

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/models/catalog"
	"locksim/models/option"
	"locksim/scenarios"
	"locksim/trial"
)

var update = flag.Bool("update", false, "regenerate the reference tables")

// fileOnlyOptions describes the options that are not flags and so have no help tag. A key is
// "owner.option", or just the option if it means the same everywhere.
var fileOnlyOptions = map[string]string{
	"name":                    "the name by which scripts refer to it",
	"order":                   "the nodes that each client contacts, in order: `{c2: [NODE, ...]}`",
	"timeouts":                "a fixed election timeout for each node, instead of random ones: `[1s, 2s, 3s]`",
	"redis.ttls":              "per-client TTLs: `{c2: 5s}`",
	"zookeeper.servers":       "the servers that each client tries, in order: `{c2: [n3, n1]}`",
	"lock-service.home":       "the node that each client contacts first: `{c2: n3}`",
	"lease-table.zones":       "per-client time zone offsets: `{c2: 7h}`",
	"advisory.routes":         "which PgBouncer connection serves each successive transaction: `{c1: [1, 2]}`",
	"advisory.at":             "the Galera node that each client connects to: `{c2: 2}`",
	"store.check":             "`>=`, `>` and `==` compare the fencing token with the stored one; `cas` compares the mark set by `claim`; `if-match` compares the ETag that was read",
	"store.reads":             "reads raise the stored fencing token too",
	"store.gap":               "the time between the check and the write; by default they are atomic",
	"mailer.idempotent":       "each effect is performed only once",
	"leaderless-store.tokens": "timestamps are prefixed with the fencing token",
	"etcd-keys.guarded":       "each write is a transaction that checks `Mutex.IsOwner`",
	"documents.check":         "the condition of each UPDATE",
	"documents.transaction":   "reads and writes join the transaction that holds the lock",
	"inbox.unique":            "a unique constraint discards duplicate messages",
}

func TestGeneratedTablesAreCurrent(t *testing.T) {
	checkSection(t, "reference/scenario-format.md", "verbs", verbTable(t))
	checkSection(t, "reference/system-options.md", "systems", optionTables(t, catalog.Systems()))
	checkSection(t, "reference/system-options.md", "resources", optionTables(t, catalog.Resources()))
}

func TestExampleScenarioMeetsItsExpectations(t *testing.T) {
	example := strings.Split(read(t, "reference/scenario-format.md"), "```\n")[1]
	file, err := scenarios.ParseFile("example.txt", example)
	require.NoError(t, err)
	scenario := file.Scenarios()[0]
	control, err := scenario.Control()
	require.NoError(t, err)
	for _, s := range []*scenarios.Scenario{scenario, control} {
		spec, err := s.Spec(0)
		require.NoError(t, err)
		result := trial.Test(t, spec)
		require.Empty(t, s.Expected().Differences(&result))
	}
}

// checkSection compares the text between a section's markers with want, or replaces it.
func checkSection(t *testing.T, path, section, want string) {
	t.Helper()
	begin, end := "<!-- generated: "+section+" -->\n", "<!-- end -->\n"
	before, rest, _ := strings.Cut(read(t, path), begin)
	got, after, found := strings.Cut(rest, end)
	require.True(t, found, "%s has no markers for %s", path, section)
	if *update {
		require.NoError(t, os.WriteFile(path, []byte(before+begin+want+end+after), 0o644))
		return
	}
	require.Equal(t, want, got, "%s is stale: run go test ./docs -update", path)
}

// verbTable converts the list in the doc comment of trial.Script, and checks that it has exactly
// the verbs that the parser accepts.
func verbTable(t *testing.T) string {
	entry := regexp.MustCompile(`(?m)^//\t((\w+).*)\n((?://\t +.*\n)+)`)
	table := "| verb | meaning |\n|---|---|\n"
	var documented []string
	for _, match := range entry.FindAllStringSubmatch(read(t, "../trial/script.go"), -1) {
		syntax, verb, comment := match[1], match[2], match[3]
		documented = append(documented, verb)
		table += row(code(syntax), strings.Join(strings.Fields(strings.ReplaceAll(comment, "//", "")), " "))
	}
	_, err := trial.ParseScript("unknown")
	require.Error(t, err)
	_, accepted, _ := strings.Cut(err.Error(), "want one of ")
	require.ElementsMatch(t, strings.Split(accepted, ", "), documented)
	return table
}

func optionTables[T any](t *testing.T, entries []catalog.Entry[T]) string {
	var b strings.Builder
	for _, entry := range entries {
		fmt.Fprintf(&b, "### %s\n\n", entry.Name)
		if entry.Real != "" {
			fmt.Fprintf(&b, "`simrun break %s` starts from `%s`.\n\n", entry.Name, entry.Real)
		}
		b.WriteString("| option | values | default | meaning |\n|---|---|---|---|\n")
		for _, o := range option.Flags(entry.New()) {
			meaning := cmp.Or(o.Help, fileOnlyOptions[entry.Name+"."+o.Name], fileOnlyOptions[o.Name])
			require.NotEmpty(t, meaning, "%s.%s needs a help tag or an entry in fileOnlyOptions", entry.Name, o.Name)
			b.WriteString(row(code(o.Name), code(o.Words...), code(o.Usual), meaning))
		}
		b.WriteString("\n")
	}
	return b.String()
}

func row(cells ...string) string {
	line := "|"
	for _, cell := range cells {
		line += " " + strings.ReplaceAll(cell, "|", `\|`) + " |"
	}
	return line + "\n"
}

// code formats words as a list of code spans.
func code(words ...string) string {
	list := strings.Join(words, "`, `")
	if list == "" {
		return ""
	}
	return "`" + list + "`"
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(text)
}

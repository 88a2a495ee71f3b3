package schemafile_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"locksim/internal/harness/protocol/sqldb/schemafile"
)

func asIs(content string) (string, error) { return content, nil }

// inFolder writes files with one content into the folder m, below a new current one.
func inFolder(t *testing.T, content string, names ...string) {
	t.Chdir(t.TempDir())
	for _, name := range names {
		path := filepath.Join("m", name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
	}
}

// The orders are those of real runs of each tool.
func TestFoldersAreAppliedInTheOrderOfTheirTool(t *testing.T) {
	for tool, c := range map[string]struct{ applied, leftOut, reported string }{
		"Flyway": {
			"beforeMigrate.sql V1__a.sql z/V1.1__b.sql V1_2__c.sql V1.10__d.sql V2__slim_down.sql a/V10__f.sql R__a_b.sql R__ab.sql afterMigrate.sql",
			"U2__e.sql README.md .hidden/V3__g.sql", "V4_one_underscore.sql",
		},
		"Flyway's callbacks": {
			"beforeMigrate__10.sql beforeMigrate__9.sql V3.sql V5__a.SQL afterVersioned.sql beforeRepeatables.sql R__10.sql R__9.sql " +
				"afterMigrateApplied.sql afterMigrate.sql afterMigrate__a.sql", "", "v6__a.sql",
		},
		"Flyway's callback for each": {"B2__a.sql afterEachMigrate.sql V3__b.sql afterEachMigrate.sql afterVersioned.sql", "beforeRepeatables.sql", ""},
		"Prisma's order":             {"1_z/migration.sql 10_a/migration.sql 9_b/migration.sql 9_b-c/migration.sql 9_C/migration.sql", "", ""},
		"Diesel's order":             {"20250101000000_a/up.sql 2025-02-01-000000_b/up.sql 3_c/up.sql", "", ""},
		"yoyo's order":               {"10.b.sql 9.a.sql z.sql post-apply.sql", "9.a.rollback.sql", ""},
		"Postgrator's order":         {"9.do.sql 10.do.a.b.sql", "", ""},
		"pairs of no tool":           {"1-a.up.sql 2-b.up.sql", "1-a.down.sql", ""},
		"Flyway's baseline":          {"B2__all.sql V2.1__b.sql", "B1__all.sql V1__a.sql V2.0__a.sql", ""},
		"Prisma":                     {"0_init/migration.sql 20260102_b/migration.sql", "migration_lock.toml 20260102_b/down.sql", ""},
		"golang-migrate":             {"1_a.up.sql 000002_b.up.sql 10_c.up.sql", "1_a.down.sql embed.go migration.go", "old/3_d.up.sql seed.sql"},
		"Postgrator":                 {"001.do.init.sql 002.do.sql 003.do.slim-down.sql", "001.undo.init.sql 002.undo.sql", ""},
		"yoyo":                       {"0001.a.sql 0002.slim-down.sql", "0001.a.rollback.sql", ""},
		"db-migrate":                 {"20260101120000-a-up.sql 20260102120000-slim-down-up.sql", "20260101120000-a-down.sql", "seed.sql"},
		"pairs in a folder":          {"sqls/1-a-up.sql sqls/2-b-up.sql", "sqls/1-a-down.sql", ""},
		"Prisma's parent":            {"migrations/0_slim_down/migration.sql", "schema.prisma migrations/0_slim_down/down.sql", ""},
		"goose":                      {"00009_lockdown.sql 00010_b.sql 20260101120000_c.sql", "", ""},
		"Diesel":                     {"2026-01-01-090000_a/up.sql 2026-01-01-100000_b/up.sql", "2026-01-01-090000_a/down.sql", ""},
	} {
		t.Run(tool, func(t *testing.T) {
			inFolder(t, "SELECT 1", strings.Fields(c.applied+" "+c.leftOut+" "+c.reported)...)
			var applied, reported []string
			short := func(path string) string { return strings.TrimPrefix(filepath.ToSlash(path), "m/") }
			skipped := func(path, _ string) { reported = append(reported, short(path)) }
			schema, err := schemafile.Reader{Decode: asIs, Skipped: skipped}.Read([]string{"m"})
			require.NoError(t, err)
			for _, file := range schemafile.Split(schema) {
				applied = append(applied, short(file.Name))
				require.Equal(t, "SELECT 1", file.SQL)
			}
			require.Equal(t, c.applied, strings.Join(applied, " "))
			require.Equal(t, c.reported, strings.Join(reported, " "))
		})
	}
}

func TestToolsThatOnlyContentShows(t *testing.T) {
	for tool, c := range map[string]struct{ content, other string }{
		"goose":   {"-- +goose Up", "old/3_c.sql"},
		"dbmate":  {"-- migrate:up", "schema.sql"},
		"Drizzle": {`{"entries": [{"tag": "1_a"}, {"tag": "2_slim_down"}]}`, "3_c.sql meta/_journal.json"},
	} {
		inFolder(t, c.content, strings.Fields("1_a.sql 2_slim_down.sql "+c.other)...)
		var told []string
		reader := schemafile.Reader{Decode: asIs, Skipped: func(string, string) { told = append(told, "skipped") }}
		reader.Recognized = func(_, tool string, files []string) { told = append(append(told, tool), files...) }
		_, err := reader.Read([]string{"m"})
		require.NoError(t, err)
		require.Equal(t, []string{"skipped", tool, "1_a.sql", "2_slim_down.sql"}, told)
	}
}

func TestContentDecidesTheOrder(t *testing.T) {
	for first, want := range map[string]string{
		"-- +goose Up":                "1_a.sql 9_b.sql 10_c.sql",
		"-- migrate:up":               "10_c.sql 1_a.sql 9_b.sql",
		"-- Adds a.\n-- depends: 9_b": "10_c.sql 9_b.sql 1_a.sql",
		"A;\n-- depends: 9_b":         "1_a.sql 9_b.sql 10_c.sql",
		"-- depends: 1_a":             "depends on a migration that is missing, or on itself",
	} {
		inFolder(t, "", "9_b.sql", "10_c.sql")
		require.NoError(t, os.WriteFile("m/1_a.sql", []byte(first), 0o600))
		var got string
		reader := schemafile.Reader{Decode: asIs, Recognized: func(_, _ string, files []string) { got = strings.Join(files, " ") }}
		if _, err := reader.Read([]string{"m"}); err != nil {
			got = err.Error()
		}
		require.Contains(t, got, want, first)
	}
}

func TestSectionsShowTheTool(t *testing.T) {
	const (
		goose   = "-- +goose Up\nA;\n-- +goose Down\nB;"
		inWords = "-- Up Migration\nA;\n-- Down Migration\n"
		refused = "1.sql:3 may take a migration back"
	)
	for _, c := range []struct{ content, names, want string }{
		{"-- +migrate Up", "9_b2.sql 9_b10.sql 10_c.sql a.sql old/3_d.sql", "sql-migrate: [9_b10.sql 9_b2.sql 10_c.sql a.sql]"},
		{"A;\n---- create above / drop below ----", "1_a.sql 002_b.sql shared/v.sql seed.sql", "tern: [1_a.sql 002_b.sql]"},
		{inWords + "B;", "1800000000000_a.sql 20200101000000000_b.sql z.sql old/3_d.sql",
			"node-pg-migrate: [z.sql 20200101000000000_b.sql 1800000000000_a.sql]"},
		{goose, "1_a.up.sql", "goose: [1_a.up.sql]"},
		{goose, "1_a.up.sql 2_b.down.sql", "golang-migrate would run the down part"},
		{inWords + "B;", "1_a/migration.sql", "Prisma would run the down part"},
		{inWords + "-- B;\n/* C;\n*/", "1_a/migration.sql", "Prisma: [1_a/migration.sql]"},
		{"-- Up\nA;\n-- Down\nB", "1.sql", refused},
		{"-- +micrate Up\nA;\n-- +micrate Down\r\n-- Drops it.\nB;", "1.sql", refused},
		{"-- atlas:txtar\nA;\n-- down.sql --\nB;", "1.sql", refused},
		{"-- Rollback:\n-- B;\nA;", "1.sql", ": [1.sql]"},
		{"BEGIN; A;\n-- Down\n-- B;\nCOMMIT; -- Done", "1.sql", ": [1.sql]"},
		{"A;\n/*\n-- Down\nB;\n*/", "1.sql", ": [1.sql]"},
		{"A; -- down\n-- scale down\nB;", "1.sql", ": [1.sql]"},
	} {
		inFolder(t, c.content, strings.Fields(c.names)...)
		var got string
		reader := schemafile.Reader{Decode: asIs, Skipped: func(string, string) {}}
		reader.Recognized = func(_, tool string, files []string) { got = fmt.Sprint(tool, ": ", files) }
		if _, err := reader.Read([]string{"m"}); err != nil {
			got = err.Error()
		}
		assert.Contains(t, got, c.want, c.content)
	}
}

func TestUndoWithoutSectionsIsRefusedAmongFilesWithThem(t *testing.T) {
	inFolder(t, "-- +migrate Up", "1_a.sql", "2_slim_down.sql")
	require.NoError(t, os.WriteFile("m/rollback.sql", []byte("B;"), 0o600))
	_, err := schemafile.Reader{Decode: asIs}.Read([]string{"m"})
	require.ErrorContains(t, err, "rollback.sql may take a migration back")
}

func TestFoldersThatCannotBeApplied(t *testing.T) {
	for names, want := range map[string]string{
		"1_a.sql 2_b.go":                   "2_b.go is a migration that is not SQL: want empty in place of the folder, and --setup",
		"1_a.up.sql 2_b.up.pgsql":          "2_b.up.pgsql may be a migration",
		"1_a.sql 2_slim_down.sql":          "2_slim_down.sql may take a migration back",
		"deploy/a.sql revert/a.sql":        "a.sql may take a migration back",
		"deploy/a.sql sqitch.plan":         "sqitch.plan decides which files run",
		"1_a.up.sql 2_b.sql":               "golang-migrate would leave out",
		"1_a.up.sql 2-b.up.sql":            "golang-migrate would leave out",
		"1_a.up.sql 01_b.up.sql":           "have the same version",
		"0.do.sql 1.do.sql":                "Postgrator would leave out",
		"1.do.a.sql 1.do.b.sql":            "have the same version",
		"V1__a.sql afterConnect.sql":       "is a callback",
		"001.do.sql 002.do.js":             "is a migration that is not SQL",
		"20260101-create-user.js":          "is a migration that is not SQL",
		"mysql/V1__a.sql pg/V1.0__a.sql":   "have the same version: want the folder of one database",
		"schema.prisma migrations/.keep":   "m has no .sql file",
		"toc.dat 3456.dat.gz schema.1.sql": "convert it with pg_restore",
	} {
		inFolder(t, "", strings.Fields(names)...)
		_, err := schemafile.Reader{Decode: asIs}.Read([]string{"m"})
		require.ErrorContains(t, err, want)
	}
}

func TestDownPartsAreBlanked(t *testing.T) {
	for script, want := range map[string]string{
		"-- +goose Up\nA;\n-- +goose Down\nB;\n":                      "\nA;\n\n\n",
		"-- +goose down\r\nB;\r\n--+goose up\r\nA;":                   "\n\n\nA;",
		"-- migrate:up transaction:false\nA;\n-- migrate:down\nB;":    "\nA;\n\n",
		"-- +migrate Up\nA;\n-- +migrate Down\nB;":                    "\nA;\n\n",
		"# --- !Ups\nA;\n# --- !Downs\nB;":                            "\nA;\n\n",
		"-- Up Migration\nA;\n-- Down Migration\nB;":                  "\nA;\n\n",
		"A;\n-- Down migration: none\nB;":                             "A;\n-- Down migration: none\nB;",
		"# == !Ups\nA;\n# == !Downs\nB;":                              "\nA;\n\n",
		"A; ---- create above / drop below ----\nB;":                  "A; \n",
		"A;\n-- //@UNDO\nB;":                                          "A;\n\n",
		"A;\n---- create above / drop below ----\nB;":                 "A;\n\n",
		"A;--> statement-breakpoint\nB;\n--> statement-breakpoint\n":  "A;\nB;\n\n",
		"-- down to business\nA; -- +goose Down is not a marker here": "-- down to business\nA; -- +goose Down is not a marker here",
	} {
		inFolder(t, script, "1.sql")
		schema, err := schemafile.Reader{Decode: asIs}.Read([]string{"m/1.sql"})
		require.NoError(t, err)
		require.Equal(t, []schemafile.File{{SQL: want}}, schemafile.Split(schema))
	}
}

func TestTheLimitIsOnAllFilesTogether(t *testing.T) {
	inFolder(t, strings.Repeat(" ", 400<<10), "1.sql")
	_, err := schemafile.Reader{Decode: asIs}.Read(slices.Repeat([]string{"m/1.sql"}, 3))
	require.ErrorContains(t, err, "with m/1.sql, the files are larger than the limit of 1 MiB")
}

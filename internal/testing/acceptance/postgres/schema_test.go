package postgres

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/postgres"
	"locksim/internal/harness/protocol/sqldb"
	"locksim/internal/harness/protocol/sqldb/schemafile"
)

// migrated starts a server with a folder of files.
func migrated(t *testing.T, files map[string]string) (sqldb.Instance, error) {
	folder := t.TempDir()
	for name, content := range files {
		require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(content), 0o600))
	}
	schema, err := schemafile.Reader{Decode: postgres.Product.Decode}.Read([]string{folder})
	require.NoError(t, err)
	db, err := postgres.Product.Start(schema, false)
	if err == nil {
		t.Cleanup(func() { require.NoError(t, db.Close()) })
	}
	return db, err
}

func TestEachFileRunsAsItsToolWouldRunIt(t *testing.T) {
	t.Parallel()
	db, err := migrated(t, map[string]string{
		"1_archive.sql": readFile(t, "testdata/orders.pgdump"),
		"2_old.sql": "SET client_encoding = 'LATIN2';\nSET default_with_oids = true;\nCREATE SCHEMA public;\nSET search_path = '';\n" +
			"CREATE TABLE public.people (name text, spare int);\nGRANT ALL ON public.people TO reader;\n" +
			"COPY public.people FROM stdin;\n\xa3ada\t1\n\\.\n",
		"3_drop.sql": "-- +goose Up\nALTER TABLE people DROP spare; CREATE TYPE mood AS ENUM ('sad');\n-- +goose Down\nDROP TABLE people;",
		"4_enum.sql": "ALTER TYPE mood ADD VALUE 'glad'; ALTER TABLE people ADD mood mood DEFAULT 'glad';",
		"5_index.sql": "BEGIN; CREATE TABLE once (n int); COMMIT; INSERT INTO once VALUES (1); GRANT ALL ON once TO writer;" +
			"CREATE INDEX CONCURRENTLY ON once (n);",
		"6_together.sql": "CREATE TEMP TABLE staged ON COMMIT DROP AS SELECT 2 AS n; INSERT INTO once TABLE staged;",
	})
	require.NoError(t, err)
	for _, query := range []string{
		"SELECT item = 'tea' FROM orders",
		`SELECT to_jsonb(people) = '{"name": "Łada", "mood": "glad"}' FROM people`,
		"SELECT array_agg(n ORDER BY n) = '{1,2}' FROM once",
		"SELECT indisvalid FROM pg_index WHERE indrelid = 'once'::regclass",
	} {
		holds, err := db.Holds(query, protocol.Epoch)
		require.NoError(t, err)
		require.True(t, holds, query)
	}
}

func TestAnErrorInASchemaNamesItsFileAndLine(t *testing.T) {
	t.Parallel()
	_, err := migrated(t, map[string]string{
		"1.sql": "CREATE TABLE a (id int PRIMARY KEY);",
		"2.sql": "INSERT INTO a VALUES (1);\n\nINSERT INTO a VALUES (1);",
	})
	require.ErrorContains(t, err, "2.sql: line 3: duplicate key")
}

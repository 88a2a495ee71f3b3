//go:build mysql

package mysqltest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/mysql"
	"locksim/internal/harness/protocol/sqldb/schemafile"
)

func TestOldDumpsAndMigrationsKeepTheirValues(t *testing.T) {
	folder := t.TempDir()
	for name, content := range map[string]string{
		"1_binary.sql": "/*!50503 SET NAMES utf8mb4 */;\nCREATE DATABASE shop; USE shop;\n" +
			"CREATE TABLE a (id binary(4) PRIMARY KEY, name text);\n" +
			"INSERT INTO a VALUES (_binary '\x9f\xe2\x81A','Zoë'),('\xff\\0\\r\\'','old');",
		"2_latin1.sql": "/*!40101 SET NAMES latin1 */;\nCREATE TABLE b (name text COMMENT '\xe9', bytes blob) TYPE=MyISAM;\n" +
			"INSERT INTO b VALUES ('Zo\xeb','\xeb\x81');\n/*!50003 SET sql_mode = 'STRICT_TRANS_TABLES,NO_AUTO_CREATE_USER' */;",
		"3_zero.sql": "CREATE TABLE c (id int PRIMARY KEY, n int, at timestamp NOT NULL DEFAULT '0000-00-00 00:00:00');",
		"4_body.sql": "CREATE TRIGGER twice BEFORE INSERT ON c FOR EACH ROW BEGIN SET NEW.n = 1; IF true THEN SET NEW.n = 2; END IF; END;\n" +
			"INSERT INTO c (id) VALUES (1);",
	} {
		require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(content), 0o600))
	}
	schema, err := schemafile.Reader{Decode: mysql.Product.Decode}.Read([]string{folder})
	require.NoError(t, err)
	db, err := mysql.Product.Start(schema, false)
	require.NoError(t, err)
	defer func() { require.NoError(t, db.Close()) }()
	for _, query := range []string{
		"SELECT group_concat(hex(id), name ORDER BY id) = BINARY '9FE28141Zoë,FF000D27old' FROM shop.a",
		"SELECT concat(hex(name), '/', hex(bytes)) = '5A6FC3AB/EB81' FROM shop.b",
		"SELECT n = 2 AND year(at) = 0 FROM shop.c",
	} {
		holds, err := db.Holds(query, protocol.Epoch)
		require.NoError(t, err)
		require.True(t, holds, query)
	}
}

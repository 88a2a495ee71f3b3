//go:build mysql

package mysqltest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
)

func TestStatementsThatCanRaceInsideTheServer(t *testing.T) {
	const schema = `CREATE TABLE by_who (who varchar(9) PRIMARY KEY, seat int);
CREATE TABLE by_seat (who varchar(9) PRIMARY KEY, seat int UNIQUE);
CREATE TABLE checked (seat int);
DELIMITER //
CREATE TRIGGER refuse BEFORE INSERT ON checked FOR EACH ROW IF EXISTS (SELECT 1 FROM checked) THEN SIGNAL SQLSTATE '45000'; END IF //
CREATE PROCEDURE book() BEGIN IF NOT EXISTS (SELECT 1 FROM by_who WHERE seat = 8) THEN INSERT INTO by_who VALUES ('b', 8); END IF; END //`
	log := onSchema(t, schema, func(s *session) {
		for _, table := range []string{"by_who", "by_seat"} {
			s.try("INSERT INTO %s SELECT 'a', 7 FROM DUAL WHERE NOT EXISTS (SELECT 1 FROM %[1]s WHERE seat = 7)", table)
		}
		s.try("CALL book()")
		s.try("INSERT INTO by_seat VALUES ('b', 8) ON DUPLICATE KEY UPDATE who = 'b'")
		s.try("INSERT INTO checked VALUES (7)")
		s.try("SELECT max(seat) INTO @last FROM by_who; UPDATE by_who SET seat = @last + 1")
		s.try("DELETE FROM by_who; SELECT seat FROM by_who")
		s.try("BEGIN")
		s.try("CALL book()")
		s.try("COMMIT")
	})
	var races []bool
	for _, q := range log.Requests {
		if q.Has(evidence.Write) {
			races = append(races, q.Compound)
		}
	}
	require.Equal(t, []bool{true, false, true, false, true, true, false, true}, races)
}

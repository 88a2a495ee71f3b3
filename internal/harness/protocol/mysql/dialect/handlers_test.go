package dialect

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCatchesServerFailure(t *testing.T) {
	for declaration, want := range map[string]bool{
		"CONTINUE HANDLER FOR SQLWARNING, SQLEXCEPTION SET a = 1":                   true,
		"CONTINUE HANDLER FOR NOT FOUND, 1041 SET a = 1":                            true,
		"EXIT HANDLER FOR 1062, SQLSTATE VALUE 'HY000' BEGIN END":                   true,
		"table_full CONDITION FOR 1114; DECLARE EXIT HANDLER FOR table_full DO 1":   true,
		"duplicate CONDITION FOR 1062; DECLARE EXIT HANDLER FOR duplicate SELECT 1": false,
		"CONTINUE HANDLER FOR SQLSTATE '23000', NOT FOUND SELECT 1041, 1":           false,
		"c CURSOR FOR SELECT 1041":                                                  false,
	} {
		require.Equal(t, want, CatchesServerFailure("BEGIN DECLARE "+declaration+"; END"), declaration)
	}
}

func TestCatchesLockTimeout(t *testing.T) {
	for declaration, want := range map[string]bool{
		"CONTINUE HANDLER FOR 1213, 1205 SET a = 1":                   true,
		"EXIT HANDLER FOR SQLSTATE 'HY000' BEGIN END":                 true,
		"EXIT HANDLER FOR SQLEXCEPTION ROLLBACK":                      true,
		"busy CONDITION FOR 1205; DECLARE EXIT HANDLER FOR busy DO 1": true,
		"CONTINUE HANDLER FOR 1213, NOT FOUND SELECT 1205":            false,
	} {
		require.Equal(t, want, CatchesLockTimeout("BEGIN DECLARE "+declaration+"; END"), declaration)
	}
}

package mysql

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"locksim/internal/harness/protocol"
)

// This file seeds the server's generators. RANDOM_BYTES() follows from the seed of its connection.

const unseededUUIDs = "the UUIDs of this build of MySQL"

// stage is a part of a test that leaves its rows to the later ones.
type stage uint64

const (
	loadingSchema stage = iota
	settingUp
	running
)

// seedingOfRand returns the statement that seeds RAND() in a session.
func seedingOfRand(seed uint64) string {
	const maxSeed = 1<<30 - 1
	return fmt.Sprintf("SET rand_seed1 = %d, rand_seed2 = %d", seed%maxSeed, seed>>32%maxSeed)
}

// seedingOfUUIDs returns the statement that seeds UUID() and UUID_SHORT() in all sessions. The latter counts up from the ID of
// the server and the second of its start, so each stage is that of a server which has started on a later day.
func seedingOfUUIDs(seed uint64, s stage) string {
	const serverID, day = 1, 24 * 60 * 60
	started := uint64(protocol.Epoch/time.Second) - uint64(running-s+1)*day
	return fmt.Sprintf("DO locksim_seed(%d, %d)", int64(seed), serverID<<56+started<<24+seed%(day/2<<24))
}

// seedOfFile returns that of a file of the schema. RAND() begins with small values unless its seeds are large.
func seedOfFile(position int) uint64 { return uint64(position+1) * 0x9e3779b97f4a7c15 }

// seedSchema also tries whether that works, since it needs symbols which a build may hide.
func (db *instance) seedSchema(schema string) error {
	draw := ";" + seedingOfUUIDs(seedOfFile(0), loadingSchema) + "; SELECT uuid(), uuid_short()"
	rows, err := db.observer.query("CREATE FUNCTION locksim_seed RETURNS INTEGER SONAME 'step.so'" + draw + draw)
	if err != nil {
		return err
	}
	lower := strings.ToLower(schema)
	db.seedsUUIDs = slices.Equal(rows[0], rows[1])
	db.schemaDrawsUUIDs = strings.Contains(lower, "uuid(") || strings.Contains(lower, "uuid_short(")
	return nil
}

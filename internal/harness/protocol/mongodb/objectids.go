package mongodb

import (
	"encoding/binary"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"locksim/sim"
)

// risingIDs is the option with which the ObjectIds that the server makes count up, as those of one real process do.
const risingIDs = "mongodb-rising-ids"

// idCounter is what follows the time in the last of them, or 0.
type idCounter uint64

// nextID returns an ObjectId that depends only on the run's clock and random numbers.
func (d *driver) nextID() (id bson.ObjectID) {
	rest := d.random.Uint64()
	if call := d.Current(); call.Refines(risingIDs) {
		last := sim.PerRun[idCounter](call.World())
		if *last == 0 {
			*last = idCounter(0xff<<56 | rest>>9) // Above nearly all that a set-up has got in the same second, and far from wrapping.
		}
		*last++
		rest = uint64(*last)
	}
	binary.BigEndian.PutUint32(id[:], uint32(d.wall/time.Second))
	binary.BigEndian.PutUint64(id[4:], rest)
	return id
}

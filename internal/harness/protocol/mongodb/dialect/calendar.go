package dialect

import (
	"go.mongodb.org/mongo-driver/v2/bson"

	"locksim/internal/harness/protocol/mongodb/document"
)

// UsesCalendar reports whether the statement takes a part of a date, or counts the turns of a minute or longer, as $dateDiff does.
func (s Statement) UsesCalendar() (found bool) {
	document.Walk(bson.A{s.Filter, s.Change, s.Projection, document.Array(s.Pipeline)}, func(name string, value any) {
		switch name {
		case "$dateDiff", "$dateTrunc":
			arguments, _ := value.(bson.D)
			unit := document.Get[string](arguments, "unit")
			found = found || unit != "millisecond" && unit != "second"
		case "$second", "$minute", "$hour", "$dayOfWeek", "$dayOfMonth", "$dayOfYear", "$week", "$month", "$year", "$dateToParts":
			found = true
		}
	})
	return found
}

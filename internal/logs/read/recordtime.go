package read

import (
	"fmt"

	"locksim/internal/logs/logtime"
)

// timeOf returns the time of a record: from a field, from the text before the message, or from its
// wrapper.
func (r *reader) timeOf(v view, text string) (logtime.Stamp, error) {
	if field, _ := v.lookup(timeField); field.Value != "" {
		stamp, err := r.times.Field(field, v.Format)
		if err != nil {
			return stamp, fmt.Errorf("%s %.100q: %w; --field time=NAME takes another field, and --field time= none",
				field.Key, field.Value, err)
		}
		return stamp, nil
	}
	if !v.isLine() {
		text = v.Prefix
	}
	if v.Wrapper != nil {
		if collected, err := r.timeOf(r.schema.view(v.Wrapper), ""); err == nil {
			return r.times.PreferOwn(collected, text), nil
		} else if !logtime.OccursIn(text) {
			return collected, err
		}
	}
	return r.times.InLine(text, r.previousLine)
}

package logbook

// The types of this package mirror internal ones, because the documentation of an alias would not show
// its fields.

// convert maps a list between a public type and its internal counterpart. An empty list becomes nil.
func convert[From, To any](list []From, one func(From) To) []To {
	if len(list) == 0 {
		return nil
	}
	converted := make([]To, len(list))
	for i, item := range list {
		converted[i] = one(item)
	}
	return converted
}

package history

// endsWithLastClient reports whether a trace of h shows by its content that it is whole: the run
// fell quiet with no request in flight, and its last event is the first moment at which every
// client has ended. Any shorter part of such a trace has an unfinished client. These traces do not
// state their length, so that they keep the bytes and hashes that earlier releases gave them.
func (h *History) endsWithLastClient() bool {
	if h.Stopped != Quiet {
		return false
	}
	running := map[string]bool{}
	for i := range h.Events {
		switch e := &h.Events[i]; {
		case e.Kind == Send && e.Verb == Request && e.Until > h.Events[len(h.Events)-1].At:
			return false
		case e.Kind == Step:
			running[e.Who] = true
		case e.Kind == End && running[e.Who]:
			if delete(running, e.Who); len(running) == 0 {
				return i == len(h.Events)-1
			}
		}
	}
	return false
}

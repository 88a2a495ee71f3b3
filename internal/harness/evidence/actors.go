package evidence

// Continues reports whether a request comes from the actor that sent an earlier one, or from work that
// descends from that request. An actor is a goroutine, a thread or an asynchronous task. Where the
// lineage is unknown, the process is the actor.
func (l *Log) Continues(later, earlier *Request) bool {
	return later.Client == earlier.Client && later.Caller.Continues(earlier.Caller)
}

package evidence

// Continues reports whether a request comes from the actor that sent an earlier one, or from an
// actor that it has started since. An actor is a goroutine, a thread or an asynchronous task.
func (l *Log) Continues(later, earlier *Request) bool {
	from := later.Caller
	return later.Client == earlier.Client && (from.Thread == earlier.Caller.Thread || from.Parent == earlier.Caller.Thread)
}

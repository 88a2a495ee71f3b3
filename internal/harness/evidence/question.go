package evidence

// Question is a command whose reply tells a program about a key.
type Question struct {
	// Request has sent the command. The reply to a part of a transaction comes with a later one.
	Request *Request
	Key     string
	// Refusals holds the replies that could mean that the key is taken or full. It is empty if they are not known.
	Refusals []string
}

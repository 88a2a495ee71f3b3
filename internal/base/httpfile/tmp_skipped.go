package httpfile

// Skipped is a request that cannot be sent.
type Skipped struct {
	Request, Reason string
	Foreign         bool
}

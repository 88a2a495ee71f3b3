package findings

// Collection says how much of one was tested.
type Collection struct {
	// Requests counts the distinct requests to the service, and Skipped names those that take no part. A gap says why.
	Requests int      `json:"requests"`
	Skipped  []string `json:"skipped"`
	// Pairs counts the pairs that conflict, a request with itself included.
	Pairs int `json:"conflicting_pairs"`
}

package declared

// Scopes finds what is one thing here and may be two in production, such as a key that is used in two datacenters.
type Scopes struct{ first map[string]string }

// Differs notes that a thing is used in a scope, and reports whether it was first used in another.
func (s *Scopes) Differs(thing, scope string) bool {
	if first, known := s.first[thing]; known {
		return first != scope
	}
	if s.first == nil {
		s.first = map[string]string{}
	}
	s.first[thing] = scope
	return false
}

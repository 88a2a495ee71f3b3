package redis

import (
	"slices"
	"strings"

	"locksim/internal/base/resp"
	"locksim/internal/simulator/redistap"
)

// transaction is the state of MULTI and WATCH on a connection.
type transaction struct {
	// multi is set from MULTI to EXEC, and executing during EXEC.
	multi, executing bool
	queued           []Command
	// invalid means that a command could not be queued.
	invalid bool
	watched []string
	// dirty means that a watched key was modified.
	dirty bool
}

// transactionCommand serves the transaction commands and queues all others
// after MULTI. It returns "" for a command that is to be executed now.
func (s *session) transactionCommand(name string, c Command) Reply {
	switch {
	case (name == "MULTI" || name == "WATCH") && s.multi && s.node.fills > 0 && s.queueTakesMemory():
		return s.refuse(name, oom)
	case name == "MULTI" && s.multi:
		return "-ERR MULTI calls can not be nested\r\n"
	case name == "WATCH" && s.multi:
		return "-ERR WATCH inside MULTI is not allowed\r\n"
	case (name == "EXEC" || name == "DISCARD") && !s.multi:
		return Reply("-ERR " + name + " without MULTI\r\n")
	case name == "MULTI":
		s.multi = true
	case name == "DISCARD":
		s.transaction = transaction{}
	case name == "EXEC":
		return s.exec()
	case s.multi:
		return s.enqueue(name, c)
	case name == "WATCH":
		keys := qualifyAll(s.database, c[1:])
		s.expire(keys)
		expires := func(key string) bool { return s.node.state(key).TTL > 0 }
		if s.release().Before(redistap.Version{6, 0, 9}) && slices.ContainsFunc(keys, expires) {
			s.node.deviates(redistap.WatchedExpiry)
		}
		s.watched = append(s.watched, keys...)
	case name == "UNWATCH":
		s.watched, s.dirty = nil, false
	default:
		return ""
	}
	return okay
}

// queueTakesMemory reports whether full memory refuses every command in a transaction, a release of a lock too.
func (s *session) queueTakesMemory() bool { return s.release().Before(redistap.Version{7, 4}) }

func (s *session) enqueue(name string, c Command) Reply {
	info, basic := describe(name, c)
	if !basic && s.handler(name) == nil && !isScripting(name) && name != "UNWATCH" {
		return s.refuse(name, s.node.unknown(c))
	}
	info.grows = info.grows || name == "BLMOVE" || name == "BRPOPLPUSH" || s.queueTakesMemory()
	if refusal := s.node.refusal(info); refusal != "" {
		return s.refuse(name, refusal)
	}
	if !s.invalid && !s.dirty {
		s.queued = append(s.queued, c)
	}
	return "+QUEUED\r\n"
}

// refuse answers a command with an error before it is queued, which dooms a transaction.
func (s *session) refuse(name string, refusal Reply) Reply {
	if name == "EXEC" {
		s.transaction = transaction{}
		return "-EXECABORT Transaction discarded because of: " + refusal[1:]
	}
	s.invalid = s.multi
	return refusal
}

// reject answers a command with an injected error, which aborts a transaction.
func (s *session) reject(c redistap.Command) Reply {
	switch strings.ToUpper(c.Args[0]) {
	case "MULTI": // Redis accepts it while it is busy.
		s.multi, s.invalid = true, true
		return okay
	case "EXEC", "DISCARD":
		s.transaction = transaction{}
	}
	if s.invalid = s.multi; c.Loading {
		return loading
	}
	return busy
}

func (s *session) exec() Reply {
	s.expire(s.watched)
	tx := s.transaction
	s.transaction = transaction{executing: true}
	defer func() { s.executing = false }()
	var whole command
	for _, c := range tx.queued {
		info, _ := describe(strings.ToUpper(c[0]), c)
		whole.writes, whole.grows = whole.writes || info.writes, whole.grows || info.grows
	}
	switch misplaced, refusal := s.checkSlots(tx.queued...), s.node.refusal(whole); {
	case misplaced != "":
		return misplaced
	case refusal != "":
		return s.refuse("EXEC", refusal)
	case tx.invalid:
		return "-EXECABORT Transaction discarded because of previous errors.\r\n"
	case tx.dirty:
		return nullArray
	}
	var replies []string
	for _, c := range tx.queued {
		earlier := len(s.result.Accesses)
		reply := string(s.encode(c, s.execute(c)))
		replies = append(replies, reply)
		s.result.Steps = append(s.result.Steps, redistap.Step{Args: c, Reply: reply, Accesses: s.result.Accesses[earlier:]})
	}
	return Reply(resp.Array(replies...))
}

// expire deletes those of the qualified keys that are past their expiry, which counts as
// a modification for everyone who already watches them.
func (s *session) expire(keys []string) {
	if !s.node.serves() {
		return
	}
	for _, key := range keys {
		s.node.lapse(key, s.node.now())
	}
}

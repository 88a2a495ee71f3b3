package explore

import (
	"slices"
	"strings"

	"locksim/internal/harness/evidence"
)

func addOnce[S ~[]string](list S, item string) S {
	if slices.Contains(list, item) {
		return list
	}
	return append(slices.Clip(list), item)
}

// classifyKeys sorts the keys of a solo run into lock, data and helpers.
func (d *discovery) classifyKeys(r *run) {
	var services []string
	for _, h := range r.Holds {
		for _, c := range h.Claims {
			d.addLockKey(c)
			// Server faults are planned for the kind of server that has the first lock.
			if first := r.Holds[0]; len(first.Claims) == 0 || d.reachSameKind(c.Request, first.Claims[0].Request) {
				d.lockServers = addOnce(d.lockServers, c.Request.Server)
			} else {
				d.report.addGap(Gap{What: "some faults of the server of " + c.Key,
					Reason: "another lock comes first; choose this one with --lock"})
			}
			if h == r.Holds[0] {
				services = addOnce(services, c.Request.Service)
			}
		}
	}
	if slices.Sort(d.lockServers); len(services) > 1 {
		d.Program.Voters, d.baseline.Voters = services, len(services)
	} else if group := groupOf(r.Holds[0]); group != nil {
		d.lockServers, d.consensus = group, true
	}

	d.learnProtection(r)
	var data evidence.Patterns
	var outside []string
	forEachWrite(r, func(q *evidence.Request, write evidence.Effect) {
		if write.Data && r.Protects(q) {
			data, d.report.Lock.Data = addOnce(data, evidence.Family(write.Key)), addExample(d.report.Lock.Data, write.Key)
		}
	})
	forEachWrite(r, func(q *evidence.Request, write evidence.Effect) {
		if write.Data && data.Match(write.Key) && q.Hold == nil && !r.Protects(q) {
			d.report.addGap(Gap{What: "the writes to " + evidence.Family(write.Key) + " outside the lock",
				Reason: "they are taken to be meant, although others are made under it; if they are not, name the key with --data"})
		}
		if data.Match(write.Key) || r.LockKeys.Match(write.Key) || d.Program.Queue.Match(write.Key) {
			return
		}
		if d.Program.Helpers = addOnce(d.Program.Helpers, evidence.Family(write.Key)); write.Data {
			outside = addExample(outside, write.Key)
		}
	})
	if len(outside) > 0 {
		d.report.addGap(Gap{What: "writes to " + strings.Join(outside, ", "),
			Reason: "the lock does not cover them, so they are checked only for lost updates and repeats; " +
				"if it should, name them with --data"})
	}
	if len(data) == 0 && len(d.Program.Data) > 0 {
		d.report.addGap(Gap{What: "data",
			Reason: "the program wrote nothing that matches --data " + strings.Join(d.Program.Data, ", "), Blocking: true})
	} else if len(data) == 0 {
		d.report.addGap(Gap{What: "data, and ignores-lost-lock",
			Reason: "the program writes to no simulated server while it holds the lock"})
	}
}

// reachSameKind reports whether two requests go to the same kind of server: the system, a database or a consensus group.
func (t *Target) reachSameKind(a, b *evidence.Request) bool {
	return t.isResource(a.Server) == t.isResource(b.Server) && a.ToConsensusGroup() == b.ToConsensusGroup()
}

func (d *discovery) addLockKey(c *evidence.Claim) {
	d.baseline.LockKeys = addOnce(d.baseline.LockKeys, evidence.Family(c.Key))
}

// listIgnored names the keys that a solo run writes and that no check looks at.
func (d *discovery) listIgnored(r *run) {
	judged := map[string]bool{}
	forEachWrite(r, func(q *evidence.Request, write evidence.Effect) {
		judged[write.Key] = judged[write.Key] || r.LockKeys.Match(write.Key) || r.JudgesWrite(q, write)
	})
	forEachWrite(r, func(_ *evidence.Request, write evidence.Effect) {
		if !judged[write.Key] && !d.Program.Queue.Match(write.Key) {
			d.report.Lock.Ignored = addExample(d.report.Lock.Ignored, write.Key)
		}
	})
}

func forEachWrite(r *run, f func(*evidence.Request, evidence.Effect)) {
	for _, q := range r.Requests {
		for _, effect := range q.Effects {
			if effect.Kind == evidence.Write {
				f(q, effect)
			}
		}
	}
}

// Package search finds the faults that break a lock.
//
// It observes one run and treats each client step, server request and in-flight message as
// an injection point. A [Danger] is one kind of fault.
//
// A [Probe] measures, fault by fault, the threshold and timing of a violation. [Search]
// injects every fault of a [Profile] at every point: singly, in pairs, and then in random
// combinations. [Shrink] minimizes a counterexample. [Test] does all this for a custom lock
// in a Go test.
//
// # Method
//
//   - Thresholds. A probe bisects a duration where the least TTL remains, or finds the window
//     in which an instantaneous fault matters. A fault counts as affecting every lease if it
//     breaks the ideal lease about as early.
//   - Escalation. A harmless restart, power loss, failover or memory shortage is lengthened up
//     to two TTLs. Drift is applied to the servers, the holder and the contender in turn, then
//     with a partition that is harmless alone.
//   - Coverage. A clean run counts only if it finished, its fault was injected and a second
//     client contended. One failed or unfinished run, or no valid run, makes a fault or
//     mitigation "not tested" and fails [Test].
//   - Mitigations. Each changes one option. It is discarded if it causes a new violation or
//     blocks the next client.
//   - Shards. For each violation the first schedule in a global order wins, so the result does
//     not depend on the split.
//   - Minimization. A counterexample that needed its fault must still need it, or it would
//     drift to a simpler violation.
package search

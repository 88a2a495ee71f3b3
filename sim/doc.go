// Package sim is a deterministic discrete-event simulator of machines, clocks, processes,
// servers and the network.
//
// A [World] is one run. It executes one event at a time on one goroutine: a process is a
// coroutine that runs until it sleeps or waits, and a server handles each request
// atomically. A run depends only on its configuration, so one seed gives one trace.
//
//	w := sim.New()
//	defer w.Close()
//	w.Reset(sim.Config{Seed: 1, Latency: sim.Every(time.Millisecond)})
//	db := w.Server("db", handler)
//	w.Go("c1", func(p *sim.Process) {
//		reply, err := sim.Call[string](p, db, "hello", 50*time.Millisecond)
//		...
//	})
//	err := w.Run()
//
// # Steps
//
// A step is an observable action of a process: sending a message, reading a reply or a
// clock, sleeping, or reaching a label set with [Process.Step]. Nothing is observable
// between steps, so injecting faults at steps ([World.Before], [World.After]) misses no
// interleaving.
//
// # Pauses
//
// A whole machine can be paused (garbage collection, a blocked event loop, a suspend), or a
// single thread. Messages and timers are held until it resumes, and then delivered in an
// order that depends on the kind of [Pause].
//
// # Time and messages
//
// Only the recorder, the faults and tests see true time. A machine has a monotonic clock,
// which stops during a suspend, a boottime clock, and a wall clock, which can jump. A
// client's deadline is a timer on one of them, not a thread, so a paused process notices
// nothing.
//
// Messages on a link arrive in order, unless a fault delays one. A message in flight to a
// server that crashes is lost, even if the server restarts in time.
package sim

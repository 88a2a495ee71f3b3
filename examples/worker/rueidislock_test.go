package main

import (
	"strings"
	"testing"
	"time"

	"locksim/trial"
)

// locker are options of rueidislock, for a program that works for so long.
func locker(work time.Duration, options map[string]any) map[string]any {
	return map[string]any{"Work": work, "Locker": options}
}

// TestRueidislock: two programs with rueidislock, and one Redis server. A lock is good for 10 s. An
// answer takes 2 ms.
func TestRueidislock(t *testing.T) {
	tell(t, "./rueidislock", 1, []story{{
		// c1 asks for the lock at 0.004, after HELLO and CLUSTER. It has it after two more questions,
		// EVALSHA and EVAL, works for 1 s, and its write takes 2 ms. Its EVALSHA to release the lock
		// is no use either, so the key goes at 1.013. c2 is told at 1.014, and asks at once.
		name: "good day",
		want: []string{"8ms c1: acquired", "1.01s c1: release", "1.016s c2: acquired", "2.018s c2: release", well},
	}, {
		// An answer takes 4 ms. c1 sends its second renewal at 10.020, and begins to release the lock 1 ms
		// later: r1 renews the key, and then deletes it, at 10.027. c2 is told at 10.029.
		name: "released as it is renewed",
		set:  locker(10*time.Second+time.Millisecond, nil),
		hop:  2 * time.Millisecond,
		want: []string{"16ms c1: acquired", "10.021s c1: release", "10.033s c2: acquired", "20.038s c2: release", well},
	}, {
		// An answer takes 22 ms, and the library gives up after 20. It waits to be told that the key
		// has changed, which nobody does.
		name: "far away",
		hop:  11 * time.Millisecond,
		want: []string{"promise kept, belief exclusive 0s, damage none, progress stalled"},
	}, {
		// As on the good day, but for answers that take 22 ms.
		name: "far away, TryNextAfter",
		set:  locker(time.Second, map[string]any{"TryNextAfter": time.Second}),
		hop:  11 * time.Millisecond,
		want: []string{"88ms c1: acquired", "1.11s c1: release", "1.176s c2: acquired", "2.198s c2: release", well},
	}, {
		// The same happens to who stands still in its first attempt, however long the library waits.
		name:     "stopped as it asks",
		picture:  "rueidislock-waits",
		set:      locker(time.Second, map[string]any{"TryNextAfter": time.Second}),
		schedule: "before c1.send#3  pause c1 gc 2s",
		end:      5 * time.Second,
		want:     []string{"108ms c2: acquired", "1.11s c2: release", "promise kept, belief exclusive 0s, damage none, progress stalled"},
	}, {
		// Without the cache it asks again 20 ms after it has given back what it may have got, from 2.004 to 2.008.
		name:     "stopped as it asks, DisableCache",
		set:      locker(time.Second, map[string]any{"ClientOption": map[string]any{"DisableCache": true}}),
		schedule: "before c1.send#3  pause c1 gc 2s",
		want:     []string{"108ms c2: acquired", "1.11s c2: release", "2.03s c1: acquired", "3.032s c1: release", well},
	}, {
		// Redis takes no more for 5 s. The library waits to be told of a key that nobody can set.
		name:     "memory full for a while",
		schedule: "at 0s  fill r1 5s",
		want:     []string{"promise kept, belief exclusive 0s, damage none, progress stalled"},
	}, {
		// It asks again 20 ms after each refusal, and works for 1 s.
		name:     "memory full for a while, DisableCache",
		set:      locker(time.Second, map[string]any{"ClientOption": map[string]any{"DisableCache": true}}),
		schedule: "at 0s  fill r1 5s",
		want:     []string{"5.0…s c…: acquired", "6.0…s c…: release", "6.0…s c…: acquired", "7.0…s c…: release", well},
	}, {
		// c1 wants the lock to end at a date, which it takes from its own clock: by r1's that is at
		// 0.504. r1 looks for such keys every 100 ms, and tells both. c2 asks and has the lock at 0.603;
		// c1 asks whether it has it still, with EVALSHA and EVAL.
		name:     "clock behind",
		picture:  "rueidislock-clock",
		schedule: "at 0s  clock-step c1 -9.5s",
		want:     []string{"8ms c1: acquired", "603ms c2: acquired", "605ms c1: release", "1.605s c2: release", "promise kept, belief overlapping 2ms, damage none, progress ok"},
	}, {
		// With FallbackSETPX the lock is good for 10 s at first. At 5.008 c1 renews it, to a date: 5.508
		// by r1's clock.
		name:     "clock behind, FallbackSETPX",
		set:      locker(12*time.Second, map[string]any{"FallbackSETPX": true}),
		schedule: "at 0s  clock-step c1 -9.5s",
		want:     []string{"8ms c1: acquired", "5.603s c1: release", "5.603s c2: acquired", "17.605s c2: release", well},
	}, {
		// Whose work is done before that has no trouble.
		name:     "clock behind, FallbackSETPX, short work",
		set:      locker(time.Second, map[string]any{"FallbackSETPX": true}),
		schedule: "at 0s  clock-step c1 -9.5s",
		want:     []string{"8ms c1: acquired", "1.01s c1: release", "1.016s c2: acquired", "2.018s c2: release", well},
	}, {
		// c1 dies with the lock. The key stands for an hour, and not 10 s.
		name:     "clock ahead",
		schedule: "at 0s  clock-step c1 +1h\nat 500ms  kill c1",
		want:     []string{"8ms c1: acquired", well},
	}, {
		name:     "clock ahead, FallbackSETPX",
		set:      locker(time.Second, map[string]any{"FallbackSETPX": true}),
		schedule: "at 0s  clock-step c1 +1h\nat 500ms  kill c1",
		want:     []string{"8ms c1: acquired", "10.103s c2: acquired", "11.105s c2: release", well},
	}, {
		// The key ends at 10.004. c1 tries to renew it at 5.008, and gives that 10 s.
		name:     "cut off",
		picture:  "rueidislock-cut",
		set:      locker(18*time.Second, nil),
		schedule: "at 1s  partition c1|r1",
		want:     []string{"8ms c1: acquired", "10.103s c2: acquired", "15.008s c1: release", "28.105s c2: release", "promise kept, belief overlapping 4.905s, damage none, progress ok"},
	}, {
		// At 1.008, with an interval of 1 s.
		name:     "cut off, ExtendInterval",
		set:      locker(18*time.Second, map[string]any{"ExtendInterval": time.Second}),
		schedule: "at 1s  partition c1|r1",
		want:     []string{"8ms c1: acquired", "10.103s c2: acquired", "11.008s c1: release", "28.105s c2: release", "promise kept, belief overlapping 905ms, damage none, progress ok"},
	}, {
		// c2 takes the lock from c1. Redis tells c1 at 0.106, which asks whether it has it still; r1 knows that
		// script, since whoever has taken a lock by force asks at once.
		name: "taken over",
		set:  map[string]any{"Work": 8 * time.Second, "Force": true},
		want: []string{"8ms c1: acquired", "106ms c2: acquired", "108ms c1: release", "8.108s c2: release",
			"promise broken, belief overlapping 2ms, damage none, progress ok"},
	}, {
		// Without the cache nobody tells c1. It learns it when it renews its lock, at 5.008.
		name:    "taken over, DisableCache",
		picture: "rueidislock-forced",
		set:     map[string]any{"Work": 8 * time.Second, "Force": true, "Locker": map[string]any{"ClientOption": map[string]any{"DisableCache": true}}},
		want: []string{"8ms c1: acquired", "106ms c2: acquired", "5.01s c1: release", "8.108s c2: release",
			"promise broken, belief overlapping 4.904s, damage none, progress ok"},
	}, {
		// From 5.012 on, when c1 has renewed its lock, it is told each time that its key has changed. So
		// it renews it again, every 2 ms, until 7.008.
		name:    "its own changes",
		picture: "rueidislock-renewals",
		set:     locker(7*time.Second, map[string]any{"NoLoopTracking": false}),
		count:   true,
		want:    []string{"8ms c1: acquired", "7.01s c1: release", "7.016s c2: acquired", "14.018s c2: release", well, "1000 questions"},
	}, {
		name:  "its own changes, NoLoopTracking",
		set:   locker(7*time.Second, nil),
		count: true,
		want:  []string{"8ms c1: acquired", "7.01s c1: release", "7.016s c2: acquired", "14.018s c2: release", well, "000 questions"},
	}})
}

// TestRueidislockPrefix: c1 reads a key, and c2 changes it. Where the key is called as those of the locks begin, the
// library ends c1 with a panic.
func TestRueidislockPrefix(t *testing.T) {
	x := load(t, "./rueidislock")
	for _, c := range []struct{ prefix, want string }{{"jobs", "slice bounds out of range"}, {"locks", ""}} {
		var printed strings.Builder
		x := x.With(`SETTINGS={"Count":"jobs","Locker":{"KeyPrefix":"` + c.prefix + `"}}`)
		x.Output = &printed
		if _, err := trial.Run(meet(x, 1, "c1", "c2")); err != nil {
			t.Fatal(err)
		}
		if _, message, crashed := strings.Cut(printed.String(), "panic: "); crashed != (c.want != "") || !strings.Contains(message, c.want) {
			t.Errorf("with the prefix %s want the panic %q, got\n%s", c.prefix, c.want, &printed)
		}
	}
}

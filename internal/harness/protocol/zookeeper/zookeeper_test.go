package zookeeper_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/process"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/thorough"
	"locksim/internal/testing/wiretest"
)

const longTimeout = 40 * time.Second

// grants describes the claims of a run on one key, by the requests that were granted them.
func grants(log *evidence.Log, key string) (found []string) {
	for _, r := range log.Requests {
		for _, e := range r.Effects {
			if e.Kind == evidence.Grant && e.Key == key {
				found = append(found, fmt.Sprintf("%s: %s, TTL %s", r.Text, e.Claim.Value, e.TTL))
			}
		}
	}
	return found
}

func TestTicketIsGrantedWhenItsOwnerCanKnowOfItsTurn(t *testing.T) {
	log := simulate(t, "", func(p *guesttest.Process) {
		first, second := connect(t, p, "n1", 4*time.Second), connect(t, p, "n2", longTimeout)
		first.call(creation(createContainer, "/lock", "", container))
		first.call(creation(create, "/lock/a-", "", ephemeral|sequential))
		first.call(request{getChildren, "/lock", false})
		second.call(creation(create, "/lock/b-", "", ephemeral|sequential))
		second.call(request{exists, "/lock/a-0000000000", true})
		second.read(0)
	})
	require.Equal(t, []string{
		"list /lock: /lock/a-0000000000, TTL 4s", "watch /lock/a-0000000000: /lock/b-0000000001, TTL 40s",
	}, grants(log, "/lock"))
}

func TestTicketThatACallbackHasDrawnGoesToTheJobWithoutAnother(t *testing.T) {
	for hasOwn, want := range map[bool]int{false: 1, true: 0} {
		log := simulate(t, "", func(p *guesttest.Process) {
			c, draw := connect(t, p, "n1", longTimeout), creation(create, "/lock/", "", ephemeral|sequential)
			c.call(creation(createContainer, "/lock", "", container))
			p.Background = true
			c.call(draw)
			p.Background = !hasOwn
			c.call(draw)
			p.Background = false
			c.call(request{getChildren, "/lock", false})
		})
		require.Len(t, grants(log, "/lock"), want)
	}
}

func TestWaiterThatHasGivenUpGetsNoGrantFromItsWatch(t *testing.T) {
	for givesUp, want := range map[bool]int{false: 2, true: 1} {
		log := simulate(t, "", func(p *guesttest.Process) {
			holder, waiter := connect(t, p, "n1", longTimeout), connect(t, p, "n1", longTimeout)
			holder.call(creation(createContainer, "/lock", "", container))
			draw := creation(create, "/lock/", "", ephemeral|sequential)
			ahead, own := holder.call(draw), waiter.call(draw)
			holder.call(request{getChildren, "/lock", false})
			waiter.call(request{exists, ahead, true})
			holder.call(request{remove, ahead, -1})
			if givesUp {
				waiter.call(request{remove, own, -1})
			} else {
				waiter.read(0)
			}
		})
		require.Len(t, grants(log, "/lock"), want)
	}
}

func TestReadersShareTheHeadOfAQueue(t *testing.T) {
	log := simulate(t, "", func(p *guesttest.Process) {
		c := connect(t, p, "n1", longTimeout)
		c.call(creation(createContainer, "/lock", "", container))
		for _, kind := range []string{"__READ__", "__READ__", "__WRIT__", "__READ__"} {
			c.call(creation(create, "/lock/"+kind, "", ephemeral|sequential))
		}
		c.call(request{getChildren, "/lock", false})
	})
	require.Equal(t, []string{
		"list /lock: /lock/__READ__0000000000, TTL 40s", "list /lock: /lock/__READ__0000000001, TTL 40s",
	}, grants(log, "/lock"))
}

func TestTicketWhoseReplyIsLostBlocksTheQueue(t *testing.T) {
	log := simulate(t, "at 1.0015s reset c1 n1", func(p *guesttest.Process) {
		c := connect(t, p, "n1", longTimeout)
		c.call(creation(createContainer, "/lock", "", container))
		p.Sleep(time.Second - p.Monotonic())
		require.Equal(t, connectionLoss, c.call(creation(create, "/lock/a-", "", ephemeral|sequential)))
		c.conn = wiretest.Dial(p, "n2:2181")
		require.Equal(t, longTimeout, c.greet(longTimeout))
		c.call(creation(create, "/lock/a-", "", ephemeral|sequential))
		c.call(request{getChildren, "/lock", false})
	})
	require.Equal(t, []string{"create /lock/a- ephemeral sequential: /lock/a-0000000000, TTL 40s"}, grants(log, "/lock"))
}

func TestSessionAndNodesSurviveAChangeOfLeader(t *testing.T) {
	thorough.Only(t)
	simulate(t, "at 1s partition n1|n2,n3", func(p *guesttest.Process) {
		c := connect(t, p, "n2", longTimeout)
		c.call(creation(create, "/lock", "", ephemeral))
		require.Nil(t, c.receive(), "an election ends the connection")
		require.Less(t, p.Monotonic(), 5*time.Second)
		p.Sleep(2 * time.Second)
		c.conn = wiretest.Dial(p, "n3:2181")
		require.Equal(t, longTimeout, c.greet(longTimeout))
		require.Equal(t, "error -110", c.call(creation(create, "/lock", "", ephemeral)))
	})
}

// Without dormancy, the heartbeats of a day would exceed the bound on events.
func TestIdleEnsembleSweepsContainersAndWakesUpADayLater(t *testing.T) {
	simulate(t, "at 1h restart n1 power-loss", func(p *guesttest.Process) {
		for range 2 {
			c := connect(t, p, "n2", longTimeout)
			require.Regexp(t, `^"/lock"`, c.call(creation(createContainer, "/lock", "", container)))
			require.Equal(t, "/lock/0000000000", c.call(creation(create, "/lock/", "", ephemeral|sequential)))
			p.Sleep(23 * time.Hour)
		}
	})
}

func TestOtherOperationsAreNamed(t *testing.T) {
	log := simulate(t, "", func(p *guesttest.Process) {
		const getACL = 6
		c := connect(t, p, "n1", longTimeout)
		require.Equal(t, "error -6", c.call(request{getACL, "/"}))
		require.Equal(t, connectionLoss, c.call(request{getData}))
	})
	require.Len(t, log.Misses, 1)
	require.Equal(t, "the ZooKeeper operation getACL", log.Misses[0].What)
	require.Equal(t, []string{"a malformed request to ZooKeeper"}, log.Unsupported)
}

func TestSemaphoreIsNamedOnceItHasASecondHolder(t *testing.T) {
	for holders, want := range map[int][]string{1: nil, 2: {"the ZooKeeper semaphore with several holders"}} {
		log := simulate(t, "", func(p *guesttest.Process) {
			for range holders {
				c := connect(t, p, "n1", longTimeout)
				enter := func(queue string) (ticket string) {
					c.call(creation(createContainer, queue, "", container))
					ticket = c.call(creation(create, queue+"/", "", ephemeral|sequential))
					c.call(request{getChildren, queue, false})
					return ticket
				}
				mutex := enter("/locks")
				enter("/leases")
				c.call(request{remove, mutex, -1})
			}
		})
		require.Equal(t, want, log.Unsupported)
	}
}

func TestHoldEndsWithTheDeleteWhateverTheSessionSendsNext(t *testing.T) {
	for _, unmarked := range []bool{true, false} {
		options := process.Options{Lock: evidence.Patterns{"/lock"}, Unmarked: unmarked}
		log := wiretest.SimulateWith(t, servers, "", options, func(p *guesttest.Process) {
			c := connect(t, p, "n1", longTimeout)
			c.call(creation(createContainer, "/lock", "", container))
			ticket := c.call(creation(create, "/lock/", "", ephemeral|sequential))
			c.call(request{getChildren, "/lock", false})
			p.Log("lock: acquired job")
			c.call(request{remove, ticket, -1})
			if unmarked {
				c.call(request{exists, ticket, false})
			}
			c.call(request{closeSession})
			p.Log("lock: released job")
		})
		i := slices.IndexFunc(log.Requests, func(r *evidence.Request) bool { return r.Has(evidence.Remove) })
		require.Equal(t, log.Requests[i].Sent, log.Holds[0].To, "unmarked: %t", unmarked)
	}
}

func TestUndeclaredOptionsAreListed(t *testing.T) {
	log := simulate(t, "", func(p *guesttest.Process) {
		c := connect(t, p, "n1", longTimeout)
		c.call(creation(create, "/a", "", ephemeral))
		c.call(transaction(creation(create, "/b", "", 8)))
		c.call(request{create, "/c", "", 1, 31, "digest", "user:secret", persistent})
		c.call(request{create, "/d", "", 1, 1, "world", "anyone", persistent})
		c.conn = wiretest.Dial(p, "n2:2181")
		c.send(0, int64(0), 4000, int64(0), "", true)
	})
	require.Equal(t, map[string]bool{
		"the ZooKeeper create mode 8": true, "the ZooKeeper ACL that withholds a permission from all": true,
		"the ZooKeeper ACL for certain users": false, "the ZooKeeper read-only mode": false,
	}, wiretest.Omissions(log))
}

// ZooKeeper 3.8.0 refuses each of these, except the digest and the quota. It enforces that with enforceQuota.
func TestWhatARealServerRefusesIsListed(t *testing.T) {
	log := simulate(t, "", func(p *guesttest.Process) {
		const auth = 100
		c := connect(t, p, "n1", longTimeout)
		c.call(request{auth, 0, "digest", "user:secret"})
		c.call(request{auth, 0, "other", "user:secret"})
		c.call(request{create, "/a", "", 1, 31, "world", "all", persistent})
		c.call(creation(create, "/zookeeper/quota/a", "", persistent))
	})
	require.Equal(t, map[string]bool{
		"the ZooKeeper auth scheme": false, "the ZooKeeper invalid ACL": true, "the ZooKeeper write under /zookeeper": true,
	}, wiretest.Omissions(log))
}

func TestCreateWithAnInvalidPathIsUntested(t *testing.T) {
	for _, c := range []struct {
		want, path string
		mode       int
	}{{"path", "/room-🎉", ephemeral}, {"path", "/a//b", ephemeral}, {"", "/room-é", ephemeral}, {"", "/", ephemeral + sequential}} {
		wiretest.RequireUntested(t, c.want, simulate(t, "", func(p *guesttest.Process) {
			connect(t, p, "n1", longTimeout).call(creation(create, c.path, "", c.mode))
		}))
	}
}

func TestACLReachesTheRequestsThatItWouldRefuse(t *testing.T) {
	log := simulate(t, "", func(p *guesttest.Process) {
		const allButDelete = 23
		c := connect(t, p, "n1", longTimeout)
		c.call(request{create, "/locks", "", 1, allButDelete, "world", "anyone", persistent})
		c.call(creation(create, "/locks/job", "", ephemeral))
		c.call(request{remove, "/locks/job", -1})
	})
	var reached []string
	for _, r := range log.Omissions[0].Requests {
		reached = append(reached, r.Text)
	}
	require.Equal(t, []string{"create /locks", "delete /locks/job"}, reached)
}

func TestPathWithAnEmojiIsRefused(t *testing.T) {
	simulate(t, "", func(p *guesttest.Process) {
		c := connect(t, p, "n1", longTimeout)
		require.Equal(t, "/é中", c.call(creation(create, "/é中", "", ephemeral)))
		require.Equal(t, "error -8", c.call(creation(create, "/\U0001F600", "", ephemeral)))
	})
}

func TestLateWriteIsRefusedOnceItsSessionHasMoved(t *testing.T) {
	for moves, want := range map[bool]string{true: "/lock", false: "error -110"} {
		simulate(t, "at 1s pause n2 gc 500ms", func(p *guesttest.Process) {
			c := connect(t, p, "n2", longTimeout)
			p.Sleep(1100 * time.Millisecond)
			c.send(append(request{1}, creation(create, "/lock", "", ephemeral)...)...)
			if moves {
				c.conn = wiretest.Dial(p, "n3:2181")
				c.greet(longTimeout)
			} else {
				c = connect(t, p, "n3", longTimeout)
			}
			p.Sleep(time.Second)
			require.Equal(t, want, c.call(creation(create, "/lock", "", ephemeral)))
		})
	}
}

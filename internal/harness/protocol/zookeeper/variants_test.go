package zookeeper_test

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/discover"
	"locksim/internal/harness/explore"
	"locksim/internal/harness/findings"
	"locksim/internal/harness/runner"
	"locksim/internal/harness/variants"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/recipe"
	"locksim/internal/testing/thorough"
	"locksim/internal/testing/wiretest"
)

func variantGapsOf(t *testing.T, program guesttest.Program) []runner.Gap {
	target := wiretest.Target(program)
	target.Resources = append(target.Resources, servers.Cast.Resources...)
	target = explore.Prepare(t.Context(), target, explore.Options{})
	found, err := discover.Program(t.Context(), target, discover.Options{}, &findings.Report{})
	require.NoError(t, err)
	require.True(t, found.Testable)
	return variants.Gaps(t.Context(), found)
}

// assumptionsOf returns what the variants of a program find it to assume.
func assumptionsOf(t *testing.T, program guesttest.Program) (assumptions []string) {
	for _, gap := range variantGapsOf(t, program) {
		assumptions = append(assumptions, gap.Assumption)
	}
	return assumptions
}

func (c *client) list(parent string) []string {
	return strings.Fields(strings.Trim(c.call(request{getChildren, parent, false}), "[]"))
}

func TestDependenceOnTheOrderOfChildrenIsNamed(t *testing.T) {
	t.Parallel()
	for _, sorts := range []bool{false, true} {
		assumptions := assumptionsOf(t, func(p *guesttest.Process) {
			c := connect(t, p, "n1", longTimeout)
			defer c.send(1, closeSession)
			c.call(creation(create, "/versions", "", persistent))
			if c.call(creation(create, "/lock", "", ephemeral)) != "/lock" {
				return
			}
			names := c.list("/versions")
			if sorts {
				slices.Sort(names)
			}
			previous := "none"
			if len(names) > 0 {
				previous = names[len(names)-1]
			}
			c.call(creation(create, fmt.Sprintf("/versions/v%06d", len(names)+1), previous, persistent))
		})
		require.Equal(t, !sorts, slices.Contains(assumptions, "the order of unsorted children does no harm"), assumptions)
	}
}

// Two servers of an ensemble list the same children in different orders once one of them has restarted.
func TestLocksInTheOrderOfChildrenAreNamed(t *testing.T) {
	t.Parallel()
	for _, sorts := range []bool{false, true} {
		gaps := variantGapsOf(t, func(p *guesttest.Process) {
			c := connect(t, p, "n1", longTimeout)
			defer c.send(1, closeSession)
			for _, node := range []string{"/accounts", "/accounts/ann", "/accounts/bob"} {
				c.call(creation(create, node, "", persistent))
			}
			names := c.list("/accounts")
			if sorts {
				slices.Sort(names)
			}
			for _, name := range names {
				if c.call(creation(create, "/lock-"+name, "", ephemeral)) != "/lock-"+name {
					return
				}
				p.Sleep(time.Second)
			}
			p.Post("doc")
		})
		require.Equal(t, !sorts, strings.Contains(fmt.Sprint(gaps), "can deadlock"), gaps)
	}
}

func TestQueueThatIsSortedByPIDIsNamed(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		key   func(node string) string
		named bool
	}{
		"whole name": {func(node string) string { return node }, true},
		"number":     {func(node string) string { return node[len(node)-10:] }, false},
	} {
		assumptions := assumptionsOf(t, func(p *guesttest.Process) {
			c := connect(t, p, "n1", longTimeout)
			defer c.send(1, closeSession)
			c.call(creation(createContainer, "/lock", "", container))
			own := path.Base(c.call(creation(create, "/lock/n-"+strconv.Itoa(p.PID())+"-", "", ephemeral|sequential)))
			queue := c.list("/lock")
			slices.SortFunc(queue, func(a, b string) int { return cmp.Compare(test.key(a), test.key(b)) })
			if len(queue) > 0 && queue[0] == own {
				p.Sleep(time.Second)
				p.Redis("INCR", "count")
			}
		})
		require.Equal(t, test.named, slices.Contains(assumptions, "all copies have the same PID"), name)
	}
}

func TestSequenceNumberThatIsMisreadLaterIsInconclusive(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		base, digits int
		locks        bool
		from         string
	}{
		"decimal":             {10, 10, true, ""},
		"octal":               {0, 10, true, "0000000007"},
		"four digits":         {10, 4, true, "0099999999"},
		"decimal without one": {10, 10, false, ""},
		"octal without one":   {0, 10, false, "0000000007"},
	} {
		number := func(node string) int64 {
			n, _ := strconv.ParseInt(node[len(node)-test.digits:], test.base, 64) // The program takes an error for 0.
			return n
		}
		gaps := variantGapsOf(t, func(p *guesttest.Process) {
			c := connect(t, p, "n1", longTimeout)
			defer c.send(1, closeSession)
			c.call(creation(create, "/queue", "", persistent))
			mode := sequential
			if test.locks {
				mode |= ephemeral
			}
			own := c.call(creation(create, "/queue/n-", "", mode))
			if !slices.ContainsFunc(c.list("/queue"), func(node string) bool { return number(node) < number(own) }) {
				p.Sleep(time.Second)
				p.Redis("INCR", "count")
			}
		})
		var reasons string
		for _, gap := range gaps {
			if gap.Blocking {
				reasons += gap.Reason
			}
		}
		require.Contains(t, reasons, test.from, name)
		require.Equal(t, test.from == "", reasons == "", name)
	}
}

// ownedBy returns a program with a reentrant lock in Redis, whose owner is made from the ID of a session.
func ownedBy(t *testing.T, ownerOf func(session int64) string) func(*guesttest.Process) {
	return func(p *guesttest.Process) {
		c := connect(t, p, "n1", longTimeout)
		defer c.send(1, closeSession)
		owner := ownerOf(c.session)
		if p.Redis("SET", "lock", owner, "NX", "PX", 10000) == "OK" || p.Redis("GET", "lock") == owner {
			p.Sleep(time.Second)
			p.Redis("INCR", "count")
			p.Redis("EVAL", recipe.DeleteIfOwner, 1, "lock", owner)
		}
		c.list("/")
	}
}

func TestOwnerFromTheLowestBitsOfASessionIsAnAssumption(t *testing.T) {
	thorough.Only(t)
	for modulus, named := range map[int64]bool{1 << 10: true, 1 << 62: false} {
		assumptions := assumptionsOf(t, ownedBy(t, func(session int64) string { return fmt.Sprint("worker-", session%modulus) }))
		require.Equal(t, named, slices.Contains(assumptions, "no two session IDs end alike"), modulus)
	}
}

// ZooKeeper 3.8 gave a client that compared them with Node's Buffer.toString() two holders, from its 129th session on.
func TestSessionIDThatIsDecodedAsTextIsInconclusive(t *testing.T) {
	thorough.Only(t)
	bytesOf := func(session int64) string { return string(binary.BigEndian.AppendUint64(nil, uint64(session))) }
	for name, test := range map[string]struct {
		owner  func(session int64) string
		blocks bool
	}{
		"bytes":                   {bytesOf, false},
		"text":                    {func(session int64) string { return string([]rune(bytesOf(session))) }, true},
		"text of the lowest bits": {func(session int64) string { return string([]rune(bytesOf(session)[6:])) }, true},
	} {
		gaps := variantGapsOf(t, ownedBy(t, func(session int64) string { return fmt.Sprintf("%x", test.owner(session)) }))
		require.Equal(t, test.blocks, slices.ContainsFunc(gaps, func(g runner.Gap) bool { return g.Blocking }), name)
	}
}

// On three servers of ZooKeeper 3.8, such a fence refused every holder from the third epoch on.
func TestZxidThatIsComparedAsTextIsInconclusive(t *testing.T) {
	thorough.Only(t)
	for format, blocks := range map[string]bool{"%d": true, "%019d": false} {
		gaps := variantGapsOf(t, func(p *guesttest.Process) {
			c := connect(t, p, "n1", longTimeout)
			defer c.send(1, closeSession)
			for _, parent := range []string{"/a", "/a/b", "/a/b/c", "/a/b/c/d"} {
				c.call(creation(create, parent, "", persistent))
			}
			for c.call(creation(create, "/lock", "", ephemeral)) != "/lock" {
				p.Sleep(time.Second)
			}
			token := fmt.Sprintf("zxid-"+format, c.zxid)
			if p.Sleep(time.Second); token > p.Redis("GET", "fence") {
				p.Redis("SET", "fence", token)
			}
		})
		isAboutDigits := func(g runner.Gap) bool { return g.Blocking && strings.Contains(g.What, "gain a digit") }
		require.Equal(t, blocks, slices.ContainsFunc(gaps, isAboutDigits), gaps)
	}
}

func TestNodeThatIsCreatedEmptyAndThenFilledIsNoLock(t *testing.T) {
	thorough.Only(t)
	for first, named := range map[string]bool{"": false, "busy": true} {
		target := wiretest.Target(recipe.Job{Work: func(p *guesttest.Process) {
			c := connect(t, p, "n1", longTimeout)
			defer c.send(1, closeSession)
			c.call(creation(create, "/state", first, persistent))
			p.Sleep(time.Second)
			c.call(request{setData, "/state", "done", int32(-1)})
		}}.Run)
		target.Resources = append(target.Resources, servers.Cast.Resources...)
		report := &findings.Report{}
		_, err := discover.Program(t.Context(), explore.Prepare(t.Context(), target, explore.Options{}), discover.Options{}, report)
		require.NoError(t, err)
		require.Equal(t, named, strings.Contains(fmt.Sprint(report.Gaps), "no data serves as a lock"), report.Gaps)
	}
}

package redis

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/guest"
	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/simulator/redistap"
	"locksim/models/redis"
	"locksim/sim"
)

// This file checks a command against declared.go.

// withSubcommands holds the commands whose second word is a part of their name.
var withSubcommands = []string{"CLIENT", "CLUSTER", "CONFIG", "MEMORY", "OBJECT", "PUBSUB", "SCRIPT", "SENTINEL", "XGROUP", "XINFO"}

// firstOption holds the position at which the options of a command begin. Those of the other simulated commands
// have not changed between Redis 6.0 and 8.8.
var firstOption = map[string]int{
	"SET": 3, "GETEX": 2, "DELEX": 2, "EXPIRE": 3, "PEXPIRE": 3, "EXPIREAT": 3, "PEXPIREAT": 3, "FLUSHDB": 1, "FLUSHALL": 1,
	"SCAN": 2, "HSCAN": 3, "SSCAN": 3, "ZSCAN": 3, "LPOS": 3, "BITCOUNT": 4, "BITPOS": 5, "BITOP": 1, "SCRIPT FLUSH": 2,
	"ZADD": 2, "ZRANGE": 4, "ZREVRANGE": 4, "ZRANGEBYSCORE": 4, "ZREVRANGEBYSCORE": 4, "ZRANGEBYLEX": 4, "ZREVRANGEBYLEX": 4,
	"ZRANK": 3, "ZREVRANK": 3, "XADD": 2, "XTRIM": 2, "XRANGE": 4, "XREVRANGE": 4, "XREAD": 1, "XREADGROUP": 1, "XPENDING": 3,
	"XCLAIM": 6, "XAUTOCLAIM": 6, "XGROUP CREATE": 5, "XGROUP SETID": 5, "ZUNIONSTORE": 3, "ZINTERSTORE": 3,
	"HELLO": 2, "GEOADD": 2, "GEORADIUS": 6, "GEORADIUS_RO": 6, "GEORADIUSBYMEMBER": 5, "GEORADIUSBYMEMBER_RO": 5,
}

// operands holds how many words follow an option.
var operands = map[string]int{
	"EX": 1, "PX": 1, "EXAT": 1, "PXAT": 1, "IFEQ": 1, "IFNE": 1, "MATCH": 1, "COUNT": 1, "TYPE": 1, "RANK": 1, "MAXLEN": 1, "MINID": 1,
	"LIMIT": 1, "BLOCK": 1, "GROUP": 2, "IDLE": 1, "TIME": 1, "RETRYCOUNT": 1, "LASTID": 1, "ENTRIESREAD": 1,
	"AUTH": 2, "SETNAME": 1,
}

func nameOf(args []string) string {
	name := strings.ToUpper(args[0])
	if len(args) > 1 && slices.Contains(withSubcommands, name) {
		name += " " + strings.ToUpper(args[1])
	}
	return name
}

// namedOptions returns COMMAND OPTION for each option up to the first that is not simulated, since what follows that may be a value.
func namedOptions(name string, args []string) (names []string) {
	first := firstOption[name]
	if strings.HasSuffix(name, "STORE") && first > 0 && len(args) > 2 {
		keys, err := strconv.Atoi(args[2])
		if err != nil { // Any server refuses that.
			return nil
		}
		first += keys
	}
	for i := first; i > 0 && i < len(args); i++ {
		word := strings.ToUpper(args[i])
		if !isKeyword(word) {
			if strings.HasSuffix(name, "ADD") || name == "XPENDING" { // Their data begins with a number or an ID.
				break
			}
			continue
		}
		names = append(names, name+" "+word)
		if word == "STREAMS" || name == "BITOP" || options.Support(name+" "+word) != declared.Simulated {
			break
		}
		i += operands[word]
		if i < len(args) && name[0] == 'X' && (args[i] == "~" || args[i] == "=") {
			i++
		}
	}
	return names
}

func isKeyword(word string) bool {
	return word != "" && 'A' <= word[0] && word[0] <= 'Z' && word != "INF" && word != "INFINITY"
}

// checkInput checks a request, and the commands that it has run as a script or a transaction.
func (c *conn) checkInput(r *evidence.Request, args []string, result redistap.Result) {
	use := declared.Use{Client: c.client, Request: r}
	for _, what := range result.Deviations { // Most set-ups and checks list something, and only to go through all of it.
		isListing := what == redistap.SortedListing || what == redistap.SortedHash || what == redistap.LargeHash
		behaviours.CheckIf(!isListing || c.client.Role() == protocol.Subject, use, what)
		c.learnScripts(what)
		c.learnUptime(what)
	}
	c.checkDeployment(use, args)
	if result.Unsupported != "" {
		use.Need.Kind, use.Words = needKind(args), args[1:]
		behaviours.Check(use, result.Unsupported)
		return
	}
	name := nameOf(args)
	declared.CheckIDs(c.client.Process().World(), use, strings.HasPrefix(name, "EVAL") || name == "ZADD", args...)
	if !isRefusedByState(result.Reply) {
		c.checkCommand(use, name, args)
	}
	if strings.HasPrefix(name, "EVAL") || name == "EXEC" {
		for _, access := range result.Accesses {
			c.checkCommand(use, nameOf(access.Args), access.Args)
		}
		commands.CheckIf(slices.Contains(result.Keyless, "SCAN"), use, "SCAN")
	}
	switch {
	case (name == "EVAL" || name == "EVAL_RO") && len(args) > 1:
		c.checkScript(r, args[1])
	case name == "SCRIPT LOAD" && len(args) > 2:
		c.checkScript(r, args[2])
	}
}

// isRefusedByState reports whether a reply would be the same for any such command, so that it is as on a real server.
func isRefusedByState(reply string) bool {
	return strings.HasPrefix(reply, "-BUSY ") || strings.HasPrefix(reply, "-LOADING ") ||
		strings.HasPrefix(reply, "-ERR This instance has cluster support disabled")
}

func (c *conn) checkCommand(use declared.Use, name string, args []string) {
	named := namedOptions(name, args)
	commands.Check(use, name)
	options.Check(use, named...)
	behaviours.CheckIf(name == "ZADD" && len(named) > 0 && repeatsMember(args[2+len(named):]), use, repeatedMember)
	if c.version != (redistap.Version{}) {
		c.checkRelease(use, name, slices.Concat(named, formsOf(name, args)))
	}
}

func repeatsMember(pairs []string) bool {
	seen := map[string]bool{}
	for i := 1; i < len(pairs); i += 2 {
		seen[pairs[i]] = true
	}
	return len(seen) < len(pairs)/2
}

// lockOrder holds the members of the hash or set that each client has listed last, and its first lock with such a name.
type lockOrder struct {
	listed map[string]map[string]string
	first  declared.Scopes
}

func (c *conn) checkLockOrder(r *evidence.Request, accesses []redistap.Access) {
	seen := sim.PerRun[lockOrder](c.client.Process().World())
	if seen.listed == nil {
		seen.listed = map[string]map[string]string{}
	}
	for _, a := range accesses {
		if len(a.After.Members) > 1 && slices.Contains([]string{"HKEYS", "HGETALL", "SMEMBERS"}, a.Name) {
			seen.listed[r.Client] = a.After.Members
		}
	}
	for _, e := range r.Effects {
		if e.Kind != evidence.Grant || !c.client.IsLock(e.Key) {
			continue
		}
		namesLock := func(member string) bool { return strings.Contains(e.Key, member) }
		isListed := slices.ContainsFunc(slices.Sorted(maps.Keys(seen.listed[r.Client])), namesLock)
		isSecond := isListed && seen.first.Differs(r.Client, e.Key)
		behaviours.CheckIf(isSecond, declared.Use{Client: c.client, Request: r}, sortedLocks)
	}
}

// checkLoss reports data on a server that may have lost some, which the judge excuses.
func (c *conn) checkLoss(r *evidence.Request, result redistap.Result) {
	isData := func(key string) bool { return c.client.Protects(key) && !c.client.IsLock(key) }
	r.Unsynced = result.Forgetful
	if result.Forgetful && result.Restarted && slices.ContainsFunc(r.Keys, isData) {
		behaviours.Check(declared.Use{Client: c.client, Request: r}, lostData)
	}
}

type clientServer struct{ client, server string }

type lastWriters struct{ conns map[clientServer]*conn }

// checkWait reports a WAIT that cannot block, and one that a pool has separated from its write. Any earlier command makes the
// latter cover that write here.
func (c *conn) checkWait(r *evidence.Request, name string, result redistap.Result) {
	last, id := sim.PerRun[lastWriters](c.client.Process().World()), clientServer{r.Client, r.Server}
	if last.conns == nil {
		last.conns = map[clientServer]*conn{}
	}
	if slices.ContainsFunc(result.Accesses, func(a redistap.Access) bool { return a.Modified }) {
		last.conns[id] = c
	}
	isPipelined := c.previous != nil && c.previous.Sent.At >= r.Sent.At
	isForeign := last.conns[id] != nil && last.conns[id] != c
	use := declared.Use{Client: c.client, Service: r.Service}
	behaviours.CheckIf(name == "WAIT" && isForeign && !isPipelined, use, foreignWait)
	isWait := func(step redistap.Step) bool { return nameOf(step.Args) == "WAIT" }
	behaviours.CheckIf(slices.ContainsFunc(result.Steps, isWait), use, immediateWait)
}

// checkReply is for a request of a copy.
func (c *conn) checkReply(r *evidence.Request, name string) {
	use := declared.Use{Client: c.client, Service: r.Service}
	c.first = cmp.Or(c.first, r)
	behaviours.CheckIf(r.TellsReplicas && !c.goesOnWithHandshake(r), use, missingInfo)
	switch name {
	case "PUBLISH":
		behaviours.Check(use, published)
	case "SENTINEL REPLICAS", "SENTINEL SLAVES", "CLUSTER SLOTS", "CLUSTER SHARDS", "READONLY":
		primary := c.endpoint.Server()
		isAlone := primary.Name() == c.endpoint.Name && len(primary.Handler().(*redis.Node).Replicas(primary)) == 0
		behaviours.CheckIf(isAlone && !r.Failed, use, replicaReads)
	}
}

// goesOnWithHandshake reports whether a library sends a request by itself, as some do with INFO to see that a new connection is
// ready. The program's line behind it has then entered the library elsewhere, for the connection's first request.
func (c *conn) goesOnWithHandshake(r *evidence.Request) bool {
	entry := func(q *evidence.Request) []guest.Site {
		sites := q.Caller.Library.Sites()
		return sites[max(0, len(sites)-1):]
	}
	return slices.Equal(c.first.Caller.Stack, r.Caller.Stack) && !slices.Equal(entry(c.first), entry(r))
}

// deployment holds the first name under which the copies of a run have reached each server, key and master.
type deployment struct{ servers, keys, masters declared.Scopes }

// checkDeployment reports what a request shows of servers that the simulation does not have.
func (c *conn) checkDeployment(use declared.Use, args []string) {
	if c.client.Role() != protocol.Subject {
		return
	}
	r, seen := use.Request, sim.PerRun[deployment](c.client.Process().World())
	everywhere := declared.Use{Client: c.client, Service: r.Service}
	switch {
	case c.client.Option(clusterOption):
		behaviours.Check(everywhere, severalShards)
	case strings.EqualFold(args[0], "SENTINEL"):
		behaviours.Check(everywhere, sentinelFailures)
		behaviours.CheckIf(len(args) > 2 && seen.masters.Differs(r.Service, args[2]), everywhere, severalMasters)
	case len(r.Keys) > 0 && c.address != "":
		behaviours.CheckIf(seen.servers.Differs(r.Service, c.address), everywhere, severalAddresses)
		for _, key := range r.Keys {
			behaviours.CheckIf(seen.keys.Differs(r.Service+" "+key, c.address), use, keyAtTwoAddresses)
		}
	}
}

var (
	luaLabel = regexp.MustCompile(`(^|\s)::\w+::`)
	shebang  = regexp.MustCompile(`^#!lua( +flags=((no-writes|no-cluster|allow-(oom|stale|cross-slot-keys)),?)*)?\s*\n`)
)

func (c *conn) knowsFlags(script string) bool {
	line := shebang.FindString(script)
	return line != "" && !(c.client.Option(clusterOption) && strings.Contains(line, "no-cluster"))
}

// checkScript looks at the text of a script, which any later request may run.
func (c *conn) checkScript(r *evidence.Request, text string) {
	c.noteScript(text)
	use := declared.Use{Client: c.client, Service: r.Service}
	if strings.Contains(text, ".set_repl") {
		behaviours.Check(use, partialReplication)
	}
	behaviours.CheckIf(strings.Contains(text, "goto ") && luaLabel.MatchString(text), use, otherLua)
	behaviours.CheckIf(strings.HasPrefix(text, "#!") && !c.knowsFlags(text), use, otherLua)
	if strings.HasPrefix(text, "#!") && c.version != (redistap.Version{}) {
		c.checkRelease(use, "", []string{scriptFlags})
	}
}

package etcd_test

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness/evidence"
	"locksim/internal/harness/protocol/pb"
	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/wiretest"
)

const casesFile = "testdata/cases.txt"

func TestModelMatchesRecordedCases(t *testing.T) { differential(t, "").Replay(t, casesFile) }

func TestRealServerMatchesModel(t *testing.T) {
	d := differential(t, startEtcd(t))
	d.Record(t, casesFile, *update)
	d.Explore(t, 80)
}

func differential(t *testing.T, socket string) wiretest.Differential {
	return wiretest.Differential{
		Unrelated: []string{"the lag", "compaction", "serializable read", "only watches", "Range.revision", "session ID"},
		Model: func(requests []string) (replies []string, log *evidence.Log) {
			log = simulate(t, "", func(p *guesttest.Process) { replies = play(dial(t, p, "n2"), requests) })
			return replies, log
		},
		Real: func(requests []string) []string {
			dial, hangUp := wiretest.Dialer(t, "unix", socket)
			defer hangUp()
			return play(newClient(t, dial()), requests)
		},
	}
}

// player sends requests of the form "CALL FIELD=VALUE...". In a value, * is the zero byte, r3 the third revision of the
// sequence, and L1 its first lease. "events" reads those of all watches.
type player struct {
	recorder
	base    int64
	watches []openWatch
}

type openWatch struct {
	stream  uint32
	request pb.Message
}

var revisionField = regexp.MustCompile(`(revision|create|mod)=\d+`)

func play(c *client, requests []string) (replies []string) {
	p := &player{recorder: recorder{client: c, leases: map[int64]int{}}}
	p.base = p.write("DeleteRange", pair("\x00", "\x00"))
	for _, request := range requests {
		replies = append(replies, revisionField.ReplaceAllStringFunc(p.do(request), func(field string) string {
			name, value, _ := strings.Cut(field, "=")
			return fmt.Sprint(name, "=r", p.number(value)-p.base)
		}))
	}
	return replies
}

func (p *player) write(method string, m pb.Message) (revision int64) {
	return p.call("KV/"+method, m).message.Child(1).Int(3)
}

func (p *player) do(request string) string {
	show := func(schema string, got response) string { return p.format(schema, got.message) + got.failure }
	switch method, _, _ := strings.Cut(request, " "); method {
	case "events":
		return p.events()
	case "Watch":
		w := openWatch{p.open("Watch/Watch"), p.encode(request)}
		p.send(w.stream, createWatch(w.request), false)
		got := p.receive(w.stream)
		if end := w.request.Text(2); end <= "\x00" || end > w.request.Text(1) {
			p.watches = append(p.watches, w)
		}
		return show(method, got)
	case "LeaseGrant", "LeaseRevoke", "LeaseKeepAlive":
		stream := p.open("Lease/" + method)
		p.send(stream, p.encode(request), method != "LeaseKeepAlive")
		return show("Lease", p.receive(stream))
	default:
		return show(method, p.call("KV/"+method, p.encode(request)))
	}
}

// events causes a last event for each watch, and so needs no timeout. How events are split into responses is not defined.
func (p *player) events() string {
	var all [][]string
	for _, w := range p.watches {
		var last int64
		for last <= w.request.Int(3) {
			last = p.write("Put", key(w.request.Text(1)))
		}
		p.write("DeleteRange", key(w.request.Text(1)))
		var events []string
		for done := false; !done; {
			for _, event := range p.receive(w.stream).message.Children(11) {
				if done = event.Child(2).Int(3) >= last; !done {
					events = append(events, p.format("Event", event))
				}
			}
		}
		all = append(all, events)
	}
	p.watches = nil
	return fmt.Sprintf("%q", all)
}

var requestFields = map[string]map[string]pb.Number{
	"Range": {"key": 1, "end": 2, "limit": 3, "revision": 4, "order": 5, "by": 6, "keys": 8, "count": 9,
		"minmod": 10, "maxmod": 11, "mincreate": 12, "maxcreate": 13},
	"Put":         {"key": 1, "value": 2, "lease": 3, "previous": 4},
	"DeleteRange": {"key": 1, "end": 2, "previous": 3},
	"if":          {"result": 1, "target": 2, "key": 3, "version": 4, "create": 5, "mod": 6, "value": 7, "lease": 8, "end": 64},
	"Watch":       {"key": 1, "end": 2, "start": 3, "filter": 5, "previous": 6, "fragment": 8},
	"LeaseGrant":  {"ttl": 1}, "LeaseRevoke": {"id": 1}, "LeaseKeepAlive": {"id": 1},
}

func (p *player) encode(request string) (m pb.Message) {
	kind, rest, _ := strings.Cut(request, " ")
	if kind == "Txn" && rest != "" {
		return p.encodeTransaction(rest)
	}
	for field := range strings.FieldsSeq(rest) {
		name, value, _ := strings.Cut(field, "=")
		number := requestFields[kind][name]
		require.NotZero(p.t, number, field)
		switch m = m.Without(number); name {
		case "key", "end", "value":
			m += pb.Text(number, strings.ReplaceAll(value, "*", "\x00"))
		case "filter":
			m += pb.Text(number, string(rune(p.number(value))))
		default:
			m += pb.Int(number, p.number(value))
		}
	}
	return m
}

func (p *player) encodeTransaction(parts string) (m pb.Message) {
	numbers := map[string]pb.Number{"then": 2, "else": 3, "Range": 1, "Put": 2, "DeleteRange": 3}
	for part := range strings.SplitSeq(parts, " ; ") {
		if branch, op, _ := strings.Cut(part, " "); branch == "if" {
			m += pb.Child(1, p.encode(part))
		} else {
			m += pb.Child(numbers[branch], pb.Child(numbers[strings.Fields(op)[0]], p.encode(op)))
		}
	}
	return m
}

func (p *player) number(text string) int64 {
	n, err := strconv.ParseInt(strings.TrimLeft(text, "rL"), 10, 64)
	require.NoError(p.t, err)
	if text[0] == 'r' {
		return p.base + n
	}
	for id, name := range p.leases {
		if text == fmt.Sprint("L", name) {
			return id
		}
	}
	return n
}

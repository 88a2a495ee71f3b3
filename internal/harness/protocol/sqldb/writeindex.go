package sqldb

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
)

// This file indexes the committed writes of a run, so that the search for a [Race] does not get slower as the run goes on.

// mark is what a write or a locking read has done to a table.
type mark struct {
	kind           markKind
	columns, value string
}

type markKind uint8

// "At once" means that the write and its commit were one step.
const (
	insertedAny       markKind = iota // It has inserted a row, and is not compound.
	replacedAny                       // It has updated or deleted a row.
	changedSeveral                    // It has committed changes to several rows.
	insertedKey                       // It has inserted this value of a unique key.
	deletedKey                        // It has deleted that.
	referredTo                        // It has stored that in a foreign key.
	replacedAtOnce                    // It has updated or deleted the row with this name.
	gaveValue                         // It has put this value into this column of a row that was there.
	tookValue                         // It has replaced or deleted that.
	drewAtOnce                        // It has inserted that, with the server's ID or time in this column.
	sharedRow                         // It has kept a shared lock on that.
	trackedRow                        // It has read that under SERIALIZABLE.
	trackedAny                        // It has read any row in that way.
	scannedAtOnce                     // It may have locked rows that it does not match.
	searchedIndex                     // It has locked rows through the index on these columns.
	movedInIndex                      // It has changed the entry of a row there, after finding the row in another way.
	shiftedInIndex                    // It has changed such an entry in any way, and this is the first column that differs.
	storedClientTime                  // It has put a time without a zone into this column.
	storedServerTime                  // It has let the server do so.
	storedSeasonal                    // It has done that in a zone which may have daylight saving time.
	storedUnconverted                 // It has put the server's time into this column, with or without a zone.
	storedConverted                   // It has converted that to another zone first.
)

func markOf(kind markKind, key []string, r Row) mark {
	return mark{kind, strings.Join(key, ","), r.join(key)}
}

// tableWrites is the index of one table.
type tableWrites struct {
	*Table
	// writers holds enough calls with each mark to find a rival if there is any.
	writers map[mark][]*Call
	// firstDelete has committed the first, or is nil. It alone may be a set-up's.
	firstDelete *Call
	// drawn holds the columns that have got IDs or times under no lock, and unoffered those calls whose seams the planner lacks.
	drawn     []string
	unoffered map[string][]*Call
	// referenced holds the columns of each referredTo.
	referenced [][]string
	// byWord holds each insertedKey under one word of its value, and rowOf the last row that had it.
	byWord map[string][]mark
	rowOf  map[mark]string
	// unseenReads holds the first call of each client that has read rows without reporting them.
	unseenReads map[string]*Call
	paging
	// growths holds the values in narrow columns that have changed, under keys without a client.
	growths map[viewKey]*growth
	// newest holds the last query of each client that has a [Call.newestBy].
	newest map[string]*Call
	// picked holds the last for which [Call.picksArbitrarily] is true.
	picked map[string]*Call
	// ranked holds the sets of the texts that queries have compared by size.
	ranked map[rankedColumn]map[string]bool
	// rounded is by the key of the row.
	rounded map[string]roundedLease
}

// writeIndex holds the tables under their names and those of their readers.
type writeIndex struct {
	byName  map[string][]*Table
	named   int
	byTable map[*Table]*tableWrites
	// stamps is by the stored time.
	stamps map[time.Duration]stamp
	// lockRowIDs holds by client the ID that the server has drawn for the row of its last lease.
	lockRowIDs map[string]string
}

func (s *Server) tablesNamed(name string) []*Table {
	if tables := s.db.Tables(); len(tables) != s.writes.named { // A document store adds tables as it goes.
		s.writes.byName, s.writes.named = map[string][]*Table{}, len(tables)
		for _, t := range tables {
			for _, name := range slices.Concat([]string{t.Name}, t.readers, t.lockers) {
				s.writes.byName[name] = append(s.writes.byName[name], t)
			}
		}
	}
	return s.writes.byName[name]
}

func (s *Server) writesTo(t *Table) *tableWrites {
	if s.writes.byTable == nil {
		s.writes.byTable = map[*Table]*tableWrites{}
	}
	if s.writes.byTable[t] == nil {
		s.writes.byTable[t] = &tableWrites{Table: t, writers: map[mark][]*Call{}, unoffered: map[string][]*Call{},
			byWord: map[string][]mark{}, rowOf: map[mark]string{}, rounded: map[string]roundedLease{}, unseenReads: map[string]*Call{},
			newest: map[string]*Call{}, picked: map[string]*Call{}, growths: map[viewKey]*growth{},
			ranked: map[rankedColumn]map[string]bool{},
			paging: paging{map[string][]*batch{}, map[string]map[string]Row{}, map[string]string{}}}
	}
	return s.writes.byTable[t]
}

// tablesOf returns those that a call has changed or named, even through a view or a routine.
func (s *Server) tablesOf(c *Call) (tables []*tableWrites) {
	used := slices.Concat(c.changedTables, c.Joined)
	for _, word := range c.Tokens {
		used = append(used, s.tablesNamed(word)...)
	}
	for _, t := range distinct(used) {
		tables = append(tables, s.writesTo(t))
	}
	return tables
}

// distinct removes all repetitions in place.
func distinct[T comparable](values []T) []T {
	seen := map[T]bool{}
	return slices.DeleteFunc(values, func(v T) bool {
		repeats := seen[v]
		seen[v] = true
		return repeats
	})
}

// party is all that [Call.rivals] depends on.
type party struct {
	client, lock string
	exclusive    bool
}

func (c *Call) party() party {
	if c.Hold == nil {
		return party{client: c.Client}
	}
	return party{c.Client, c.Hold.Lock, c.isLocked()}
}

func (t *tableWrites) hasRival(c *Call, m mark) bool {
	return slices.ContainsFunc(t.writers[m], c.rivals)
}

func (t *tableWrites) add(c *Call, m mark) {
	const enough = 3 // A lock keeps out at most two parties of a client: its shared and its exclusive holder.
	own := 0
	for _, other := range t.writers[m] {
		if other.party() == c.party() {
			return
		}
		if other.Client == c.Client {
			own++
		}
	}
	if own < enough {
		t.writers[m] = append(t.writers[m], c)
	}
}

// indexWrite adds a change that a finished call has committed.
func (s *Server) indexWrite(ch change, by *Call) {
	t, c := s.writesTo(ch.table), ch.call
	if ch.New == nil {
		t.firstDelete = cmp.Or(t.firstDelete, by)
	}
	if !c.isTested() {
		return
	}
	s.noteLockRowID(ch)
	atOnce := c == by && len(c.Seams) == 0
	if ch.Old == nil {
		t.addInsert(ch)
	} else {
		t.addReplacement(ch, atOnce)
	}
	if ch.Old != nil && s.product.YieldsInScans {
		t.addMoves(ch)
	}
	if !c.isLocked() || strings.HasPrefix(c.Hold.Lock, rowPrefix) { // A lock on a row lets others write other rows.
		t.addDraws(ch, atOnce)
		if atOnce {
			s.noteStamps(ch)
		}
	}
	if ch.New != nil { // Neither seams nor a later commit help, since the planner does not see the locks of foreign keys.
		s.addReferences(ch)
		t.addLocalTimes(ch)
		t.noteRounding(ch)
	}
}

// addLocks adds what a finished call has locked, whether or not it commits.
func (t *tableWrites) addLocks(c *Call) {
	if c.isSerializable() {
		for _, key := range c.RowsRead(t.Table) {
			t.add(c, mark{kind: trackedAny})
			t.add(c, mark{kind: trackedRow, value: key})
		}
	}
	if c.locksBySearch() && !c.LeavesTransactionOpen && !c.picksByKey(t) {
		t.add(c, mark{kind: scannedAtOnce})
	}
	if c.keepsSharedLocks() {
		for _, key := range c.RowsRead(t.Table) {
			t.add(c, mark{kind: sharedRow, value: key})
		}
	}
	for _, index := range t.Indexes {
		if c.locksThrough(t, index) {
			t.add(c, markOf(searchedIndex, index, nil))
		}
		if c.movesIn(t, index) {
			t.add(c, markOf(movedInIndex, index, nil))
		}
		for i, column := range index {
			if c.shiftsIn(t, index[:i], column) {
				t.add(c, mark{shiftedInIndex, strings.Join(index, ","), column})
			}
		}
	}
}

func (t *tableWrites) addReplacement(ch change, atOnce bool) {
	t.add(ch.call, mark{kind: replacedAny})
	if atOnce {
		t.add(ch.call, mark{kind: replacedAtOnce, value: ch.key})
	}
	if ch.New == nil {
		for _, key := range t.NaturalKeys {
			t.add(ch.call, markOf(deletedKey, key, ch.Old))
		}
	}
	t.noteGrowth(ch)
}

func (t *tableWrites) addMoves(ch change) {
	for kind, rows := range map[markKind][2]Row{gaveValue: {ch.New, ch.Old}, tookValue: {ch.Old, ch.New}} {
		for column, value := range rows[0] {
			if string(value) != string(rows[1][column]) {
				t.add(ch.call, mark{kind, column, string(value)})
			}
		}
	}
}

func (t *tableWrites) addInsert(ch change) {
	if !ch.call.Compound {
		t.add(ch.call, mark{kind: insertedAny})
	}
	for _, key := range append(slices.Clip(t.NaturalKeys), t.Key) {
		m := markOf(insertedKey, key, ch.New)
		words := wordsOf(m.value)
		if len(words) == 0 || slices.ContainsFunc(key, func(column string) bool { return string(ch.New[column]) == "null" }) {
			continue
		}
		if t.rowOf[m] == "" {
			rarest := slices.MinFunc(words, func(a, b string) int { return len(t.byWord[a]) - len(t.byWord[b]) })
			t.byWord[rarest] = append(t.byWord[rarest], m)
		}
		t.rowOf[m] = ch.key
		t.add(ch.call, m)
	}
}

func wordsOf(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
}

// rowsRepeatedBy returns the rows of rivals, sorted, and once for each unique key whose value is in the text of an insert.
// The server does not report the rows that an insert skips or collides with.
func (t *tableWrites) rowsRepeatedBy(c *Call) (rows []string) {
	if !c.Tokens.Targets().Has(t.Name) {
		return nil
	}
	has := map[string]bool{}
	for _, word := range wordsOf(c.identity) {
		has[word] = true
	}
	givesKey := !t.generatesKey() || c.Tokens[:max(0, slices.Index(c.Tokens, "conflict"))].Has(t.Key...) && !c.Tokens.Has("default")
	for word := range has {
		for _, m := range t.byWord[word] {
			isGiven := givesKey || m.columns != strings.Join(t.Key, ",")
			if isGiven && t.hasRival(c, m) && !slices.ContainsFunc(wordsOf(m.value), func(word string) bool { return !has[word] }) {
				rows = append(rows, t.rowOf[m])
			}
		}
	}
	slices.Sort(rows)
	return rows
}

func (s *Server) addReferences(ch change) {
	for _, key := range ch.table.ForeignKeys {
		value := ch.New.join(key.Columns)
		for _, t := range s.tablesNamed(key.Parent) {
			if t.Name != key.Parent || value == ch.Old.join(key.Columns) {
				continue
			}
			parent := s.writesTo(t)
			parent.add(ch.call, mark{referredTo, strings.Join(key.Targets, ","), value})
			if !hasKey(parent.referenced, key.Targets) {
				parent.referenced = append(parent.referenced, key.Targets)
			}
		}
	}
}

func (t *tableWrites) addDraws(ch change, atOnce bool) {
	for _, column := range filter(t.Columns, ch.drawsRank) {
		if !slices.Contains(t.drawn, column) {
			t.drawn = append(t.drawn, column)
		}
		switch {
		case !atOnce:
		case len(ch.call.seams) > 0:
			t.unoffered[column] = append(t.unoffered[column], ch.call)
		case ch.Old == nil && (ch.drawsID(column) || ch.Tokens.UsesServerClock() || !ch.Tokens.Has(column)):
			t.add(ch.call, mark{drewAtOnce, column, ch.key})
		}
	}
}

// offerSeamsRankedBy lets the planner delay the commits of the writes whose IDs or times a query goes by.
func (t *tableWrites) offerSeamsRankedBy(c *Call) {
	for _, column := range t.drawn {
		if len(t.unoffered[column]) == 0 || !c.Tokens.Ranks(column) && !c.Tokens.ContinuesFrom(column) {
			continue
		}
		for _, write := range t.unoffered[column] {
			write.offerSeams()
		}
		delete(t.unoffered, column)
	}
}

func hasKey(keys [][]string, key []string) bool {
	return slices.ContainsFunc(keys, func(other []string) bool { return slices.Equal(other, key) })
}

func (t *Table) generatesKey() bool { return !hasKey(t.NaturalKeys, t.Key) }

// drawsID reports whether an insert has left a number to the server. A document's key stands for its place in the natural order.
func (ch change) drawsID(column string) bool {
	if ch.table.Schemaless {
		return ch.Old == nil && slices.Contains(ch.table.Key, column)
	}
	if ch.Old != nil || !slices.Contains(ch.table.Serials, column) && !ch.Tokens.Has("nextval") {
		return false
	}
	number, err := strconv.ParseInt(string(ch.New[column]), 10, 64)
	return err == nil && number > 0
}

// drawsRank reports whether a change has stored an ID or the current time, which precedes its commit.
func (ch change) drawsRank(column string) bool {
	return ch.drawsID(column) || ch.Old.text(column) != ch.New.text(column) && ch.New.hasTime(column) && !ch.setsFutureTime(column)
}

package dialect

// commonTable is a name that WITH defines. It hides a table between two places in the statement.
type commonTable struct {
	name     string
	from, to int
}

func (c commonTable) hides(table token) bool {
	return table.word == c.name && c.from <= table.from && table.from < c.to
}

// commonTables reads each WITH [RECURSIVE] name [(columns)] AS (query) [, ...].
func commonTables(tokens []token) (all []commonTable) {
	for i, t := range tokens {
		if !t.is("with") {
			continue
		}
		rest := tokens[i:]
		rest = rest[:extent(rest, t.depth)]
		recursive := startsWith(rest, "with", "recursive")
		if recursive {
			rest = rest[1:]
		}
		for more := true; more && len(rest) > 2; more = startsWith(rest, ",") {
			name := rest[1]
			if rest = afterBrackets(rest[2:]); !startsWith(rest, "as", "(") {
				break
			}
			if rest = afterBrackets(rest[1:]); len(rest) == 0 {
				break
			}
			c := commonTable{name: name.word, from: rest[0].from, to: rest[len(rest)-1].to}
			if recursive { // Otherwise its own query still means the table.
				c.from = name.from
			}
			all = append(all, c)
		}
	}
	return all
}

// afterBrackets skips a pair of brackets, if the tokens begin with one.
func afterBrackets(tokens []token) []token {
	if !startsWith(tokens, "(") {
		return tokens
	}
	return tokens[min(len(tokens), 2+extent(tokens[1:], tokens[0].depth+1)):]
}

package lockstep

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDifferenceShowsWhereRequestsPart(t *testing.T) {
	same := strings.Repeat("x", 300)
	lead := strings.Repeat("x", excerptLead)
	for want, lines := range map[string][2]string{
		`dial ..."` + lead + `a" in one run and to dial ..."` + lead + `b" in another`: {
			`{"op":"dial","text":"` + same + `a"}`, `{"op":"dial","text":"` + same + `b"}`},
		`write "hi" with {conn=1} in one run and to {conn=2} in another`: {
			`{"op":"write","conn":1,"data":"aGk="}`, `{"op":"write","conn":2,"data":"aGk="}`},
		`print at a.py:1, called from [a.py:1 a.py:7], in one run and to a call from [a.py:1 a.py:8] in another`: {
			`{"op":"print","stack":[{"file":"a.py","line":1},{"file":"a.py","line":7}]}`,
			`{"op":"print","stack":[{"file":"a.py","line":1},{"file":"a.py","line":8}]}`},
	} {
		first, err := parseTurn(lines[0])
		require.NoError(t, err)
		require.ErrorContains(t, first.verify(lines[1]), want)
	}
}

package picture_test

import (
	"encoding/xml"
	"flag"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/picture"
	"locksim/scenarios"
	"locksim/trial"
)

// update draws the goldens anew. Look at them before you keep them.
var update = flag.Bool("update", false, "write the pictures in testdata anew")

func draw(t *testing.T, s *scenarios.Scenario) *picture.Picture {
	t.Helper()
	spec, err := s.Spec(0)
	require.NoError(t, err)
	r, err := trial.Run(spec)
	require.NoError(t, err)
	return picture.New(r.History, &r.Verdicts)
}

// TestGoldens: pictures that a person has looked at, one of each kind: a pause, a fence, a
// restart, a clock that jumps, a failover, a group of servers.
func TestGoldens(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"gc-pause", "gc-pause-fenced", "redlock-restart", "redlock-clock-jump", "async-failover", "etcd-cut-holder"} {
		path := filepath.Join("testdata", name+".svg")
		got := draw(t, scenarios.Find(name)).SVG(860)
		if *update {
			require.NoError(t, os.WriteFile(path, []byte(got), 0o644))
		}
		want, err := os.ReadFile(path)
		require.NoError(t, err, "write it with: go test ./picture -update")
		require.Equal(t, string(want), got)
	}
}

// TestAll: every scenario has a picture that a browser can read, of no more than 40 KB, with
// all texts within it, on a screen and on a phone.
func TestAll(t *testing.T) {
	t.Parallel()
	for _, s := range scenarios.All() {
		t.Run(s.Name, func(t *testing.T) {
			t.Parallel()
			p := draw(t, s)
			for _, width := range []int{340, 860} {
				svg := p.SVG(width)
				require.Less(t, len(svg), 40_000)
				within(t, svg, float64(width))
			}
		})
	}
}

// within reads a picture, and holds its texts to its width.
func within(t *testing.T, svg string, width float64) {
	t.Helper()
	d := xml.NewDecoder(strings.NewReader(svg))
	for {
		token, err := d.Token()
		if err == io.EOF {
			return
		}
		require.NoError(t, err)
		e, ok := token.(xml.StartElement)
		if !ok || e.Name.Local != "text" {
			continue
		}
		for _, a := range e.Attr {
			if a.Name.Local == "x" {
				x, err := strconv.ParseFloat(a.Value, 64)
				require.NoError(t, err)
				require.True(t, x >= 0 && x <= width, "a text at %v of %v", x, width)
			}
		}
	}
}

func TestAPictureStartsAtTheFirstEventThatMatters(t *testing.T) {
	t.Parallel()
	for script, firstFigure := range map[string]string{
		"acquire; work 10s; write doc; release":                      ">0 s<",
		"write doc; work 60s; acquire; work 10s; write doc; release": ">60 s<",
		"work 3100ms; acquire; work 4ms; write doc; release":         ">3.1 s<",
	} {
		const spec = "-- spec --\nsystem: {lease: {}}\nresources: [store: {name: doc}]\nlatency: {default: [1ms]}\nclients:\n  c1: "
		files, err := scenarios.Read("late.txt", spec+script, nil)
		require.NoError(t, err)
		svg := draw(t, files[0]).SVG(860)
		require.Contains(t, svg, firstFigure, script)
		require.Equal(t, 1, strings.Count(svg, "<circle"), "only the write under the lock is drawn")
	}
}

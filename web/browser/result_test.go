package browser_test

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

// texts returns the text of each visible element that matches a selector.
func (b tab) texts(selector string) []string {
	b.t.Helper()
	const script = `[...document.querySelectorAll(%q)].filter(e => e.checkVisibility()).map(e => e.textContent.trim())`
	texts, err := chromedp.Run(b.ctx, chromedp.Evaluate[[]string](fmt.Sprintf(script, selector)))
	require.NoError(b.t, err)
	return texts
}

// layoutFaults lists labels that overlap or leave their picture, and a page that is wider than its window.
const layoutFaults = `(() => {
	const faults = [], root = document.documentElement;
	if (root.scrollWidth > root.clientWidth) faults.push('the page scrolls sideways');
	for (const svg of [...document.querySelectorAll('svg')].filter(e => e.checkVisibility())) {
		const frame = svg.viewBox.baseVal, labels = [...svg.querySelectorAll('text')];
		labels.forEach((label, i) => {
			const a = label.getBBox();
			if (a.x < 0 || a.x + a.width > frame.width) faults.push('cut off: ' + label.textContent);
			for (const other of labels.slice(0, i)) {
				const b = other.getBBox();
				const across = Math.min(a.x + a.width, b.x + b.width) - Math.max(a.x, b.x);
				const down = Math.min(a.y + a.height, b.y + b.height) - Math.max(a.y, b.y);
				if (across > 1 && down > 2) faults.push(label.textContent + ' overlaps ' + other.textContent);
			}
		});
	}
	return faults;
})()`

func (b tab) requireTidy() {
	b.t.Helper()
	faults, err := chromedp.Run(b.ctx, chromedp.Evaluate[[]string](layoutFaults))
	require.NoError(b.t, err)
	require.Empty(b.t, faults)
}

func TestResultOfAProgram(t *testing.T) {
	page := filepath.Join(t.TempDir(), "result.html")
	test := exec.Command(program(t), "test", "examples/worker/buggy", "--html", page)
	test.Dir = "../.."
	output, err := test.CombinedOutput()
	require.EqualError(t, err, "exit status 1", "%s", output)

	for _, width := range []int64{500, 1200} {
		t.Run(fmt.Sprint(width), func(t *testing.T) {
			tab := open(t)
			tab.do(chromedp.EmulateViewport(width, 800))
			tab.do(chromedp.Navigate("file://" + page))
			require.Equal(t, []string{"FAIL 1 bug in examples/worker/buggy"}, tab.texts("main > section:first-of-type h1"))
			require.Len(t, tab.texts(".source .blamed"), 1)
			require.Contains(t, tab.texts(".source .blamed")[0], `db.Del(ctx, "lock:account")`)
			require.Equal(t, []string{"DEL lock:account -> 1"}, tab.texts("svg .blamed"))
			require.Empty(t, tab.texts(".faults svg"))
			tab.requireTidy()

			rows := tab.texts(".faults th a")
			require.Contains(t, rows, "Holder paused beyond its TTL")
			for i := range rows {
				tab.do(chromedp.Click(chromedp.CSS(fmt.Sprintf(`.faults a[href="#%d"]`, i+1))))
				tab.awaits(fmt.Sprintf("location.hash == '#%d'", i+1))
				require.Len(t, tab.texts(".faults svg"), 1)
				require.Equal(t, []string{fmt.Sprint("simrun test examples/worker/buggy --show ", i+1)}, tab.texts(".faults .again code"))
				tab.requireTidy()
			}
		})
	}
}

func TestLockMapAndPictureOfARace(t *testing.T) {
	page := filepath.Join(t.TempDir(), "result.html")
	output, err := exec.Command(program(t), "test", "testdata/markup.js", "--race", "POST /a?&lt;", "--race", "POST /b",
		"--fail-fast", "--html", page).CombinedOutput()
	require.EqualError(t, err, "exit status 1", "%s", output)

	tab := open(t)
	tab.do(chromedp.Navigate("file://" + page))
	for _, width := range []int64{375, 1200} {
		tab.do(chromedp.EmulateViewport(width, 800))
		marked := tab.texts("main > section:nth-of-type(2) .marked th")
		require.Len(t, marked, 1)
		require.Contains(t, marked[0], `! </text></svg><u>"&amp;`)
		require.Contains(t, marked[0], "Written under different locks. Harm confirmed: lost-update")
		require.Len(t, tab.texts("svg.race"), 1)
		require.Contains(t, tab.texts(".race .strong"), "POST /a?&lt;")
		require.Contains(t, tab.texts(".race .wrong"), "Observed")
		for _, part := range []string{".lane", ".hold", ".conflict"} {
			require.Len(t, tab.texts(".race "+part), 2, part)
		}
		tab.awaits("document.querySelector('u') === null")
		tab.requireTidy()
	}
}

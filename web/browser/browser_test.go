// Package browser_test opens simrun's pages in a real browser. It is a module of its own, so that
// nobody has to build a browser's protocol to run the other tests: go -C web/browser test .
package browser_test

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
)

// program builds simrun.
func program(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "simrun")
	build := exec.Command("go", "build", "-o", path, "./cmd/simrun")
	build.Dir = "../.."
	out, err := build.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return path
}

// serve starts the program, and returns the address of its page.
func serve(t *testing.T, program string) string {
	t.Helper()
	c := exec.CommandContext(t.Context(), program, "serve")
	c.Cancel = func() error { return c.Process.Signal(os.Interrupt) }
	stdout, err := c.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, c.Start())
	t.Cleanup(func() { _ = c.Wait() })
	line, err := bufio.NewReader(stdout).ReadString('\n')
	require.NoError(t, err)
	return strings.Fields(line)[0]
}

// errors collects what the page complains of.
type errors struct {
	sync.Mutex
	list []string
}

func (e *errors) hear(event any) {
	e.Lock()
	defer e.Unlock()
	switch ev := event.(type) {
	case *runtime.EventExceptionThrown:
		e.list = append(e.list, fmt.Sprint(ev.ExceptionDetails))
	case *runtime.EventConsoleAPICalled:
		if ev.Type == runtime.ConsoleAPICalledTypeError {
			e.list = append(e.list, fmt.Sprint(ev.Args))
		}
	case *log.EventEntryAdded:
		e.list = append(e.list, ev.Entry.Text)
	}
}

// tab is a page in a browser of its own.
type tab struct {
	t   *testing.T
	ctx context.Context
}

// open starts a browser. The test fails if a page complains of anything.
func open(t *testing.T) tab {
	const limit = 2 * time.Minute
	ctx, stop := context.WithTimeout(context.Background(), limit)
	t.Cleanup(stop)
	options := []chromedp.ExecAllocatorOption{chromedp.Headless, chromedp.DisableGPU}
	if os.Geteuid() == 0 { // Chromium does not start for root otherwise
		options = append(options, chromedp.NoSandbox)
	}
	ctx, stop = chromedp.NewExecAllocator(ctx, options...)
	t.Cleanup(stop)
	ctx, stop = chromedp.NewContext(ctx)
	t.Cleanup(stop)
	var wrong errors
	require.NoError(t, chromedp.Listen(ctx, wrong.hear))
	t.Cleanup(func() {
		wrong.Lock()
		defer wrong.Unlock()
		require.Empty(t, wrong.list)
	})
	return tab{t, ctx}
}

func (b tab) do(a chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	require.NoError(b.t, chromedp.Do(b.ctx, a))
}

func (b tab) awaits(condition string) {
	b.t.Helper()
	_, err := chromedp.Run(b.ctx, chromedp.Poll[bool](condition))
	require.NoError(b.t, err, condition)
}

// TestPage: the told story goes on, a slider changes the sentence and the link, another question
// brings its runs, the link alone brings the run back, and so does a site without the simulator. No
// page complains of anything.
func TestPage(t *testing.T) {
	simrun := program(t)
	tab := open(t)
	do, awaits := tab.do, tab.awaits
	says := func(text string) {
		t.Helper()
		awaits(fmt.Sprintf("document.querySelector('h1')?.textContent.includes(%q)", text))
	}

	page := serve(t, simrun)
	do(chromedp.Navigate(page))
	says("Client c1 was paused for 8 s, but only one client at a time")
	do(chromedp.Click(chromedp.CSS(".told button")))
	says("Client c1 was paused for 14 s, so c1 and c2 both believed they held the lock for 1.5 s")

	do(chromedp.Focus(chromedp.CSS("input[name=pause]")))
	do(chromedp.KeyEvent(kb.ArrowRight))
	awaits("location.hash == '#scenario=gc-pause&pause=14.5s'")
	says("Client c1 was paused for 14.5 s")
	awaits("!document.querySelector('.told')")

	do(chromedp.Navigate(page + "#scenario=redlock-restart&restart-at=1s"))
	says("Server r3 restarted without its data")
	awaits("document.querySelector('select[name=point]').value == '07-server-forgets'")
	awaits("document.querySelector('input[name=restart-at]').value == 1000")

	dir := t.TempDir()
	out, err := exec.Command(simrun, "page", dir, "lease", "gc-pause").CombinedOutput()
	require.NoError(t, err, "%s", out)
	do(chromedp.Navigate("file://" + dir + "/run/gc-pause.html"))
	do(chromedp.Click(chromedp.CSS("input[name=fencing]")))
	says("but the store refused c1’s late write")
	do(chromedp.Focus(chromedp.CSS("input[name=pause]")))
	do(chromedp.KeyEvent(kb.Home))
	says("Only one client at a time")
}

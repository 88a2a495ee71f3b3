package steps

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"locksim/history"
)

func TestExplain(t *testing.T) {
	h := &history.History{End: 2 * time.Second}
	h.Add(history.Event{Kind: history.Step, Who: "c1", Value: "write"})
	h.Add(history.Event{Kind: history.Step, Who: "c1", Value: "work"})
	for anchor, hint := range map[string]string{
		"before c1.wrte#1":       " (no such step: the nearest is c1.write)",
		"after c1.recieve#1":     " (no such step: the nearest is c1.receive)",
		"before c1.write#2":      " (c1 had fewer write steps)",
		"before c1.release#1":    " (c1's last step was work)",
		"before c1/renew.send#1": "",
		"at 3.5s":                " (the run ended at 2s)",
	} {
		assert.Equal(t, anchor+hint, Explain([]string{anchor}, h))
	}
}

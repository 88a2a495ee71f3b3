package main

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAnimatedBarMovesBeforeAnyRunHasFinished(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var screen strings.Builder
		after := func(d time.Duration) string {
			<-time.After(d) // The bubble's clock is virtual.
			synctest.Wait()
			defer screen.Reset()
			return screen.String()
		}
		b := &bar{w: &screen, total: 100, began: time.Now()}
		b.animate()
		require.Empty(t, after(patience/2))
		require.Contains(t, after(time.Second), "1s ")
		require.Contains(t, after(time.Second), "2s ")
		b.clear()
		screen.Reset()
		require.Empty(t, after(time.Minute))
	})
}

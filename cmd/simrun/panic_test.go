package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

type panicking struct{}

func (panicking) Write([]byte) (int, error) { panic("broken") }

func TestPanicIsAFailureOfTheSimulator(t *testing.T) {
	var message strings.Builder
	a := &app{out: panicking{}, err: &message}
	require.Equal(t, exitFailed, a.main(t.Context(), []string{"list"}))
	require.Contains(t, message.String(), "a bug in locksim: broken\n")
	require.Contains(t, message.String(), "panic_test.go")
}

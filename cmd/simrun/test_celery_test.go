package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyACeleryWorkerThatWouldForkGetsTheSoloPool(t *testing.T) {
	for command, want := range map[string]bool{
		"celery -A tasks worker":                true,
		"python -P -m celery -A tasks worker":   true,
		".venv/bin/celery worker -l info":       true,
		"celery -A tasks worker --pool=threads": false,
		"celery -A tasks worker -P threads":     false,
		"celery -A tasks worker --pool prefork": true,
		"celery -A tasks worker -Pprefork":      true,
		"celery -A tasks beat":                  false,
		"python manage.py worker":               false,
	} {
		require.Equal(t, want, needsSoloPool(strings.Fields(command)), command)
	}
}

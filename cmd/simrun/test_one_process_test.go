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

func TestDjangosDevelopmentServerDoesNotReload(t *testing.T) {
	for command, want := range map[string]string{
		"python src/manage.py runserver 8000": "src/manage.py runserver 8000 --noreload",
		"manage.py runserver --noreload":      "runserver --noreload",
		"python app.py runserver":             "app.py runserver",
	} {
		require.Equal(t, strings.Fields(want), argumentsOf(strings.Fields(command)))
	}
}

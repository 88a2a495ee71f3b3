package mysql

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUsualPorts(t *testing.T) {
	for port, want := range map[string]bool{"3306": true, "3305": true, "13306": true, "33060": false, "3333": false, "": false} {
		require.Equal(t, want, usualPort.MatchString(port), port)
	}
}

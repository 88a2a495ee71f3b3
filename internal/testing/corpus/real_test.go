//go:build corpus && linux

package corpus

import (
	"context"
	"flag"
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"locksim/internal/testing/realredis"
)

var redisServer = flag.String("redis", "", "also run each driver on this redis-server, in real time")

// These need neither a rival nor a fault to go wrong. The values are what the buggy version prints.
var failsAlone = map[string]string{
	"sherlock-66":         "lost the lock",
	"redis-semaphore-205": "LostLockError",
	"redisson-2172":       "IllegalMonitorStateException",
}

// TestDriversOnRealRedis shows that a miss is not the fault of a broken driver.
func TestDriversOnRealRedis(t *testing.T) {
	if *redisServer == "" {
		t.Skip("needs -redis redis-server")
	}
	for _, b := range bugs {
		for _, version := range []string{b.buggy, b.fixed} {
			t.Run(b.id+"/"+version, func(t *testing.T) {
				// Servers that start at the same time may choose the same port.
				server, p := realredis.Start(t, *redisServer, nil), b.program(t, version)
				t.Parallel()
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				command := exec.CommandContext(ctx, p.interpreter, p.arguments...)
				command.Env = append(p.env, "REDIS_HOST=127.0.0.1", "REDIS_PORT="+server.Port, "REDIS_URL=redis://127.0.0.1:"+server.Port)
				output, err := command.CombinedOutput()
				if symptom, fails := failsAlone[b.id]; fails && version == b.buggy {
					require.Error(t, err)
					require.Contains(t, string(output), symptom)
					return
				}
				require.NoError(t, err, "%s", output)
				require.Regexp(t, `\b[1-9]`, server.Do("DBSIZE"), "the driver wrote no data")
			})
		}
	}
}

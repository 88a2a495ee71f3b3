package harness_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"locksim/internal/harness"
	"locksim/internal/harness/process"
	"locksim/models/etcd"
	"locksim/models/redis"
)

func TestOnlyAStoreWithoutConsensusGetsOtherTraffic(t *testing.T) {
	require.True(t, harness.Deployment{System: &redis.SetNX{}}.Target(process.Program{}).OtherTraffic)
	require.False(t, harness.Deployment{System: &etcd.Etcd{}}.Target(process.Program{}).OtherTraffic)
	require.False(t, harness.Deployment{System: etcd.Etcd{}}.Target(process.Program{}).OtherTraffic)
}

func TestMitigationsChangeACopyOfTheirSystem(t *testing.T) {
	system := &redis.SetNX{Replicas: 1}
	d := harness.Deployment{System: system}
	target, fsync := d.Target(process.Program{}), d.Mitigations()[1]
	fsync.Apply(&target)
	require.Equal(t, "appendfsync always (--persistence always)", fsync.Name)
	require.Equal(t, &redis.SetNX{Replicas: 1, Persistence: redis.Always}, target.System)
	require.Equal(t, &redis.SetNX{Replicas: 1}, system)

	require.Len(t, harness.Deployment{System: redis.Redlock{}}.Mitigations(), 3, "Redlock has no replicas and no eviction")
	require.Len(t, harness.Deployment{System: etcd.Etcd{}}.Mitigations(), 1)
}

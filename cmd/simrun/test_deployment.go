package main

import (
	"slices"

	"github.com/spf13/pflag"

	"locksim/internal/harness/explore"
	"locksim/models"
	"locksim/models/option"
	"locksim/models/redis"
	"locksim/models/resource"
)

// serverOptions are the options of the Redis model that describe its servers.
var serverOptions = []string{"replicas", "lag", "min-replicas", "persistence", "eviction", "clock"}

// deployment is the servers that simrun test gives a program.
type deployment struct {
	consensus consensusFlags

	nodes   int
	single  redis.SetNX
	cluster bool
	store   resource.Store
}

func (d *deployment) flags(f *pflag.FlagSet) {
	f.IntVar(&d.nodes, "redis", 1, "`N` independent Redis servers, for Redlock")
	f.BoolVar(&d.cluster, "cluster", false, "Redis is a Cluster with one shard; the default if the client needs one")
	for _, o := range option.Flags(&d.single) {
		if slices.Contains(serverOptions, o.Name) {
			offer(f, &d.single, o)
		}
	}
	d.consensus.flags(f)
	d.store = resource.Plain("doc")
	for _, o := range option.Flags(&d.store) {
		if o.Name == "check" {
			f.Var(&setting{&d.store, o}, "store", "what the HTTP server checks on each write")
		}
	}
}

// target returns a target without its program.
func (d *deployment) target(f *pflag.FlagSet) (explore.Target, error) {
	d.store.Reads = d.store.Check == resource.AtLeast
	target := explore.Target{System: d.single, Resources: []models.Resource{d.store}, OtherTraffic: true}
	if system, err := d.consensus.system(f); system != nil || err != nil {
		target.System, target.OtherTraffic = system, false
		return target, err
	}
	if d.cluster {
		target.Program.Protocol = []string{"cluster"}
	}
	if d.nodes < 1 {
		return target, usage("--redis %d: want 1 or more", d.nodes)
	} else if d.nodes == 1 {
		target.FailoverHint = " (use --replicas 1)"
		return target, nil
	}
	many := redis.Redlock{Nodes: d.nodes}
	for _, name := range serverOptions {
		if value := f.Lookup(name).Value.String(); f.Changed(name) && option.Set(&many, name, value) != nil {
			return target, usage("--%s %s: want it with one Redis", name, value)
		}
	}
	target.System = many
	return target, nil
}

// mitigations returns the changes that can be tested without editing the program.
func mitigations(target explore.Target) []explore.Mitigation {
	list := []explore.Mitigation{{
		Name:   "Stop working when the lease is over by your own clock",
		Faults: []string{"partition", "hang", "error-outage", "late-reply"},
		Apply:  func(t *explore.Target) { t.Program.Careful = true },
	}}
	for _, setting := range []struct {
		name, option, value string
		faults              []string
	}{
		{"appendfsync always", "persistence", "always", []string{"restart", "power-loss"}},
		{"maxmemory-policy noeviction", "eviction", "noeviction", []string{"memory"}},
		{"Server clocks that never jump", "clock", "monotonic", []string{"server-clock"}},
		{"min-replicas-to-write 1", "min-replicas", "1", []string{"split-brain"}},
	} {
		var changed models.System
		switch system := target.System.(type) {
		case redis.SetNX:
			changed = &system
		case redis.Redlock:
			changed = &system
		}
		if changed == nil || option.Set(changed, setting.option, setting.value) != nil {
			continue // This system has no such option.
		}
		list = append(list, explore.Mitigation{
			Name: setting.name + " (--" + setting.option + " " + setting.value + ")", Faults: setting.faults,
			Apply: func(t *explore.Target) { t.System = changed },
		})
	}
	return list
}

package main

import (
	"slices"

	"github.com/spf13/pflag"

	"locksim/internal/harness"
	"locksim/internal/simulator/ensemble"
	"locksim/internal/simulator/redistap"
	"locksim/models"
	"locksim/models/etcd"
	"locksim/models/kubernetes"
	"locksim/models/option"
	"locksim/models/redis"
	"locksim/models/resource"
)

// redisOptions are the options of the Redis model that describe its servers.
var redisOptions = []string{"replicas", "lag", "min-replicas", "persistence", "eviction", "clock"}

// serverFlags are the flags of simrun test that describe the deployment.
type serverFlags struct {
	set *pflag.FlagSet

	nodes                     int
	single                    redis.SetNX
	cluster, kubernetes, etcd bool
	zookeeper, consul         bool
	store                     resource.Store
	redisVersion              string
	databaseFlags
}

func (s *serverFlags) flags(f *pflag.FlagSet) {
	s.set = f
	f.IntVar(&s.nodes, "redis", 1, "`N` independent Redis servers, for Redlock")
	f.BoolVar(&s.cluster, "cluster", false, "Redis is a Cluster with one shard; the default if the client needs one")
	f.StringVar(&s.redisVersion, "redis-version", "", "refuse the commands that Redis `VERSION` lacks, such as DELEX before 8.4")
	for _, o := range option.Flags(&s.single) {
		if slices.Contains(redisOptions, o.Name) {
			offer(f, &s.single, o)
		}
	}
	f.BoolVar(&s.kubernetes, "kubernetes", false, "serve the Kubernetes Lease API instead of Redis")
	f.BoolVar(&s.etcd, "etcd", false, "serve a three-node etcd instead of Redis")
	f.BoolVar(&s.zookeeper, "zookeeper", false, "serve a three-node ZooKeeper beside Redis")
	f.BoolVar(&s.consul, "consul", false, "serve a three-node Consul beside Redis")
	for _, o := range option.Flags(&s.store) {
		if o.Name == "check" {
			f.Var(&setting{&s.store, o}, "store", "what the HTTP server checks on each write")
		}
	}
	s.databaseFlags.flags(f)
}

func (s *serverFlags) deployment() (harness.Deployment, error) {
	system, err := s.system()
	if err == nil && s.databases == nil {
		err = s.readDatabases(s.set)
	}
	return harness.Deployment{
		System: system, Cluster: s.cluster, RedisVersion: s.redisVersion, StoreCheck: s.store.Check,
		Ensemble: s.ensemble(), Databases: s.databases, Invariants: s.unplaced,
	}, err
}

func (s *serverFlags) ensemble() models.Resource {
	switch {
	case s.zookeeper:
		return ensemble.ZooKeeper{}
	case s.consul:
		return ensemble.Consul{}
	}
	return nil
}

func (s *serverFlags) system() (models.System, error) {
	isOff := func(name string) bool { return s.set.Lookup(name).Value.String() == "false" }
	if groups := slices.DeleteFunc([]string{"kubernetes", "etcd", "zookeeper", "consul"}, isOff); len(groups) > 1 {
		return nil, usage("--%s and --%s: want one of them", groups[0], groups[1])
	}
	if !s.kubernetes && !s.etcd {
		return s.redis()
	}
	for _, name := range append([]string{"redis", "cluster", "redis-version"}, redisOptions...) {
		if s.describesRedis(name) {
			return nil, usage("--%s describes Redis: want it without --kubernetes and --etcd", name)
		}
	}
	if s.etcd {
		return etcd.Etcd{}, nil
	}
	return kubernetes.LeaderElection{}, nil
}

func (s *serverFlags) redis() (models.System, error) {
	switch _, err := redistap.ParseVersion(s.redisVersion); {
	case err != nil && s.set.Changed("redis-version"):
		return nil, usage("--redis-version %s: %v", s.redisVersion, err)
	case s.nodes < 1:
		return nil, usage("--redis %d: want 1 or more", s.nodes)
	case s.nodes == 1:
		return s.singleRedis(), nil
	}
	many := redis.Redlock{Nodes: s.nodes}
	for _, name := range redisOptions {
		if value := s.set.Lookup(name).Value.String(); s.describesRedis(name) && option.Set(&many, name, value) != nil {
			return nil, usage("--%s %s: want it with one Redis", name, value)
		}
	}
	return many, nil
}

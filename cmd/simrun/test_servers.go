package main

import (
	"bufio"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"locksim/internal/base/textfile"
	"locksim/internal/harness"
	"locksim/internal/harness/protocol/postgres"
	"locksim/internal/harness/protocol/postgres/dump"
	"locksim/internal/simulator/database"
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
	store                     resource.Store
	redisVersion              string
	schemaFile                string
	invariants                []string
	// postgres is nil until the schema has been read. That is done once, since the file may be a pipe.
	postgres *database.Postgres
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
	for _, o := range option.Flags(&s.store) {
		if o.Name == "check" {
			f.Var(&setting{&s.store, o}, "store", "what the HTTP server checks on each write")
		}
	}
	f.StringVar(&s.schemaFile, "postgres", "", "add a private PostgreSQL server with the tables and rows of the SQL `FILE`, or an "+
		emptySchema+" one; see docs/POSTGRES.md")
	f.StringArrayVar(&s.invariants, "invariant", nil, "with --postgres: a `QUERY` that must return true after each run; may be repeated")
}

func (s *serverFlags) deployment() (harness.Deployment, error) {
	system, err := s.system()
	if err == nil && s.postgres == nil {
		s.postgres, err = s.readDatabase()
	}
	return harness.Deployment{
		System: system, Cluster: s.cluster, RedisVersion: s.redisVersion, StoreCheck: s.store.Check, Postgres: s.postgres,
	}, err
}

func (s *serverFlags) system() (models.System, error) {
	if !s.kubernetes && !s.etcd {
		return s.redis()
	}
	for _, name := range append([]string{"redis", "cluster", "redis-version"}, redisOptions...) {
		if s.set.Changed(name) {
			return nil, usage("--%s describes Redis: want it without --kubernetes and --etcd", name)
		}
	}
	switch {
	case s.kubernetes && s.etcd:
		return nil, usage("--kubernetes and --etcd: want one of them")
	case s.etcd:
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
		return s.single, nil
	}
	many := redis.Redlock{Nodes: s.nodes}
	for _, name := range redisOptions {
		if value := s.set.Lookup(name).Value.String(); s.set.Changed(name) && option.Set(&many, name, value) != nil {
			return nil, usage("--%s %s: want it with one Redis", name, value)
		}
	}
	return many, nil
}

// emptySchema stands for a schema file without any statement.
const emptySchema = "empty"

func readSchema(path string) (string, error) {
	info, err := os.Stat(path)
	switch {
	case path == emptySchema && (err != nil || info.IsDir()):
		return "", nil
	case err == nil && info.IsDir():
		if _, err := os.Stat(filepath.Join(path, "toc.dat")); err == nil {
			return "", fmt.Errorf("%s: %w", path, dump.ErrArchive)
		}
	}
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	buffered := bufio.NewReader(file)
	if head, _ := buffered.Peek(8); dump.IsArchive(head) { // The next read repeats any error.
		return "", fmt.Errorf("%s: %w", path, dump.ErrArchive)
	}
	schema, err := textfile.ReadAll(buffered)
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	return schema, nil
}

// addEmpty sets the flag of a database, if that can be started.
func (s *serverFlags) addEmpty(flag string) error {
	db := &database.Postgres{}
	if err := postgres.Check(*db); err != nil {
		return err
	}
	s.postgres = db
	return s.set.Set(flag, emptySchema)
}

// readDatabase reads the schema and tries it on a server. It returns nil if the flags ask for no database.
func (s *serverFlags) readDatabase() (*database.Postgres, error) {
	switch {
	case s.schemaFile == "" && (s.set.Changed("postgres") || s.set.Changed("invariant")):
		return nil, usage("--postgres: want a schema file, such as --postgres schema.sql; --invariant needs one too")
	case s.schemaFile == "":
		return nil, nil
	case slices.ContainsFunc(s.invariants, func(query string) bool { return strings.TrimSpace(query) == "" }):
		return nil, usage("--invariant: want a query, such as 'SELECT min(balance) >= 0 FROM accounts'")
	}
	schema, err := readSchema(s.schemaFile)
	if err != nil {
		return nil, usage("--postgres: %v", err)
	}
	db := &database.Postgres{Schema: schema, Invariants: s.invariants}
	if err := postgres.Check(*db); err != nil {
		return nil, usage("--postgres %s: %v", s.schemaFile, err)
	}
	return db, nil
}

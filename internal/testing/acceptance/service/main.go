// Command service is a Go service in the shapes that real ones have, with
// optional bugs. One binary has them all, because each build takes seconds.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"
)

var (
	shape    = flag.String("shape", "", "how the service is built")
	bug      = flag.String("bug", "", "the bug to plant")
	unmarked = flag.Bool("unmarked", false, "log no markers")
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func connect() redis.UniversalClient {
	switch *shape {
	case "sentinel", "sentinel-wait":
		return redis.NewFailoverClient(&redis.FailoverOptions{MasterName: "main", SentinelAddrs: []string{"sentinel-0:26379", "sentinel-1:26379"}})
	case "cluster":
		return redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{"redis.internal:7000"}})
	case "production":
		var options struct{ Addr string }
		if err := json.Unmarshal(must(os.ReadFile("config.json")), &options); err != nil {
			log.Fatal(err)
		}
		address := must(net.ResolveTCPAddr("tcp", options.Addr))
		return redis.NewClient(&redis.Options{Addr: address.String(), Password: "example", DB: 2, ClientName: must(os.Hostname())})
	}
	return redis.NewClient(must(redis.ParseURL(os.Getenv("REDIS_URL"))))
}

func main() {
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	db := connect()
	run := func() {
		if err := job(ctx, db); err != nil {
			slog.Error("job failed", "err", err)
		}
	}
	switch *shape {
	case "environment":
		printEnvironment(ctx)
	case "greedy":
		var chunks [][]byte
		for len(chunks) < 1<<20 {
			chunks = append(chunks, make([]byte, 16<<20))
		}
		run()
	case "production":
		slog.SetDefault(slog.New(slog.NewJSONHandler(os.Stdout, nil)).With("service", "billing"))
		go func() { log.Fatal(http.ListenAndServe(":8080", nil)) }()
		run()
		<-ctx.Done()
	case "goroutines":
		var workers sync.WaitGroup
		workers.Go(run)
		workers.Go(run)
		workers.Wait()
	case "ticker", "leader":
		for sleep(ctx, 5*time.Second) == nil {
			run()
		}
	case "renew":
		run()
		<-ctx.Done()
	default:
		run()
	}
}

func printEnvironment(ctx context.Context) {
	_, outside := os.ReadFile("../go.mod")
	fmt.Println(must(os.Hostname()), flag.Args(), os.Getenv("GREETING"), os.Getenv("HOME") == "", outside != nil, must(os.ReadDir("."))[0].Name())
	fmt.Println(time.Now().Format("15:04 MST"), time.Now().In(must(time.LoadLocation("America/New_York"))).Format("15:04 MST"))
	fmt.Println(sleep(ctx, time.Minute))
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err()
}

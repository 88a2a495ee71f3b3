// Recipes publishes a report under the lock of go-zookeeper or of Consul's client. The argument selects it, or its bug.
package main

import (
	"errors"
	"log"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/hashicorp/consul/api"
)

func main() {
	modes := map[string]func() error{
		"zookeeper":            func() error { return withZooKeeper(true) },
		"zookeeper-persistent": withPersistentNode,
		"zookeeper-deaf":       func() error { return withZooKeeper(false) },
		"consul":               func() error { return withConsul(true) },
		"consul-deaf":          func() error { return withConsul(false) },
	}
	if err := modes[os.Args[1]](); err != nil {
		log.Fatal(err)
	}
}

// work publishes for ten seconds, unless it is stopped.
func work(stop <-chan struct{}) error {
	for range 10 {
		select {
		case <-stop:
			return nil
		case <-time.After(time.Second):
		}
		response, err := http.Post("http://reports/latest", "text/plain", nil) // each step
		if err != nil {
			return err
		}
		response.Body.Close()
	}
	return nil
}

func connect(disconnected func()) (*zk.Conn, error) {
	watch := zk.WithEventCallback(func(e zk.Event) {
		if e.State == zk.StateDisconnected {
			disconnected()
		}
	})
	conn, _, err := zk.Connect(strings.Split(os.Getenv("ZOOKEEPER_HOSTS"), ","), 4*time.Second, watch)
	return conn, err
}

func withZooKeeper(listens bool) error {
	stop := make(chan struct{}, 1)
	conn, err := connect(func() {
		if listens && len(stop) == 0 {
			stop <- struct{}{}
		}
	})
	if err != nil {
		return err
	}
	defer conn.Close()
	lock := zk.NewLock(conn, "/locks/report", zk.WorldACL(zk.PermAll))
	if err := lock.Lock(); err != nil {
		return err
	}
	return errors.Join(work(stop), lock.Unlock())
}

func withPersistentNode() error {
	conn, err := connect(func() {})
	if err != nil {
		return err
	}
	defer conn.Close()
	if _, err := conn.Create("/report", nil, zk.FlagPersistent, zk.WorldACL(zk.PermAll)); err != nil { // the lock's node
		return err
	}
	return errors.Join(work(nil), conn.Delete("/report", -1))
}

func withConsul(listens bool) error {
	client, err := api.NewClient(api.DefaultConfig())
	if err != nil {
		return err
	}
	lock, err := client.LockKey("locks/report")
	if err != nil {
		return err
	}
	lost, err := lock.Lock(nil) // the acquire
	if err != nil {
		return err
	}
	if !listens {
		lost = nil
	}
	return errors.Join(work(lost), lock.Unlock())
}

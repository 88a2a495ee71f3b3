package main

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

const (
	key  = "{doc}:lock"
	wake = "{doc}:lock:wake"
	ttl  = 10 * time.Second
)

var (
	unlockScript = redis.NewScript(`if redis.call("GET", KEYS[1]) ~= ARGV[1] then return 0 end
		redis.call("LPUSH", KEYS[2], 1) redis.call("PEXPIRE", KEYS[2], 1000) redis.call("PUBLISH", KEYS[2], 1)
		return redis.call("DEL", KEYS[1])`)
	renewScript = redis.NewScript(`if redis.call("GET", KEYS[1]) ~= ARGV[1] then return 0 end
		return redis.call("PEXPIRE", KEYS[1], ARGV[2])`)
)

type lock struct {
	db    redis.UniversalClient
	token string
}

func mark(step string, err error) {
	if !*unmarked {
		slog.Info("lock: "+step+" doc", "err", err)
	}
}

func job(ctx context.Context, db redis.UniversalClient) error {
	l := lock{db, rand.Text()}
	if *bug == "process-token" {
		l.token = must(os.Hostname())
	}
	mark("acquire", nil)
	err := l.acquire(ctx)
	if mark("acquired", err); err != nil {
		return err
	}
	ctx, stop := context.WithCancel(ctx)
	err = l.work(ctx, stop)
	if stop(); *bug != "cancelled" {
		ctx = context.WithoutCancel(ctx)
	}
	mark("release", nil) // BUG cancelled
	released := l.release(ctx)
	if mark("released", released); released != nil && *shape == "panics" {
		panic(released)
	}
	return err
}

func (l lock) acquire(ctx context.Context) error {
	for range 30 {
		ok, err := l.try(ctx)
		if ok && err == nil {
			return nil
		}
		if *shape == "ticker" || l.wait(ctx) != nil {
			break
		}
	}
	return errors.New("busy")
}

func (l lock) try(ctx context.Context) (bool, error) {
	if *shape == "sentinel-wait" {
		pipe := l.db.Pipeline()
		set, replicas := pipe.SetNX(ctx, key, l.token, ttl), pipe.Do(ctx, "WAIT", 1, 100)
		_, err := pipe.Exec(ctx)
		return set.Val() && replicas.Val() == int64(1), err
	}
	return l.db.SetNX(ctx, key, l.token, ttl).Result()
}

func (l lock) wait(ctx context.Context) error {
	switch *shape {
	case "blpop":
		if err := l.db.BLPop(ctx, 2*time.Second, wake).Err(); err == nil || errors.Is(err, redis.Nil) {
			return nil
		}
	case "pubsub":
		subscription := l.db.Subscribe(ctx, wake)
		select {
		case <-subscription.Channel():
		case <-time.After(3 * time.Second):
		}
		return subscription.Close()
	}
	return sleep(ctx, time.Second)
}

func (l lock) work(ctx context.Context, stop func()) error {
	steps, each := 1, time.Second
	if *shape == "renew" || *shape == "leader" {
		steps, each = 3, 4*time.Second
		go l.keepAlive(ctx, stop)
	}
	for i := 0; i < steps || *shape == "leader"; i++ {
		if err := sleep(ctx, each); err != nil {
			return err
		}
		request := must(http.NewRequestWithContext(ctx, "PUT", "https://api.example.com/report", strings.NewReader(l.token)))
		response, err := http.DefaultClient.Do(request)
		if err == nil {
			err = response.Body.Close()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (l lock) keepAlive(ctx context.Context, stop func()) {
	if *bug == "leak" {
		ctx = context.Background()
	}
	for sleep(ctx, 3*time.Second) == nil {
		ok, err := l.renew(ctx)
		if err != nil && *bug == "gives-up" {
			return
		}
		if err == nil && !ok && *bug != "ignores-refusal" {
			stop()
			return
		}
	}
}

func (l lock) renew(ctx context.Context) (bool, error) {
	if *bug == "pexpire" {
		return l.db.PExpire(ctx, key, ttl).Result() // BUG pexpire
	}
	return renewScript.Run(ctx, l.db, []string{key}, l.token, ttl.Milliseconds()).Bool() // BUG leak, BUG gives-up, BUG ignores-refusal
}

func (l lock) release(ctx context.Context) error {
	switch {
	case *bug == "del":
		return l.db.Del(ctx, key).Err() // BUG del
	case *shape == "watch":
		watched := key
		if *bug == "wrong-watch" {
			watched = wake
		}
		return l.db.Watch(ctx, func(tx *redis.Tx) error {
			if owner, err := tx.Get(ctx, key).Result(); owner != l.token {
				return errors.Join(errors.New("not held"), err)
			}
			_, err := tx.TxPipelined(ctx, func(p redis.Pipeliner) error { return p.Del(ctx, key).Err() }) // BUG wrong-watch
			return err
		}, watched)
	}
	if ok, err := unlockScript.Run(ctx, l.db, []string{key, wake}, l.token).Bool(); !ok { // BUG process-token
		return errors.Join(errors.New("not held"), err)
	}
	return nil
}

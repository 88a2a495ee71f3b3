// Nethttp counts coupon redemptions. Its handler sets the lock's TTL in a second command, unless ACQUIRE=atomic.
package main

import (
	"context"
	"crypto/rand"
	"errors"
	"log"
	"net/http"
	"os"
	"time"

	"github.com/redis/go-redis/v9"
)

const ttl = 10 * time.Second

var (
	store   = redis.NewClient(&redis.Options{Addr: os.Getenv("REDIS_ADDR")})
	release = redis.NewScript(`return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0`)
)

func acquire(ctx context.Context, key, token string) (bool, error) {
	if os.Getenv("ACQUIRE") == "atomic" {
		return store.SetNX(ctx, key, token, ttl).Result()
	}
	acquired, err := store.SetNX(ctx, key, token, 0).Result()
	if acquired {
		err = store.Expire(ctx, key, ttl).Err()
	}
	return acquired, err
}

func redeem(w http.ResponseWriter, r *http.Request) {
	ctx, coupon, token := context.WithoutCancel(r.Context()), "coupon:"+r.PathValue("id"), rand.Text()
	if r.Header.Get("Authorization") != "Bearer test" {
		http.Error(w, "who are you?", http.StatusUnauthorized)
		return
	}
	if acquired, err := acquire(ctx, "lock:"+coupon, token); err != nil || !acquired {
		http.Error(w, "try again", http.StatusConflict)
		return
	}
	defer release.Run(ctx, store, []string{"lock:" + coupon}, token)
	uses, err := store.Get(ctx, coupon).Int()
	if err == nil || errors.Is(err, redis.Nil) {
		err = store.Set(ctx, coupon, uses+1, 0).Err()
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

func main() {
	go func() { log.Fatal(http.ListenAndServe(":9090", http.NotFoundHandler())) }() // It stands for a metrics port.
	time.Sleep(time.Millisecond)
	http.HandleFunc("POST /coupons/{id}/redeem", redeem)
	log.Fatal(http.ListenAndServe(":8080", nil))
}

// Command login is a service whose lock is behind a login. It wants both the cookie and the token that the login hands out.
package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"log"
	"net/http"
	"os"
	"time"

	"github.com/redis/go-redis/v9"
)

const unlock = `if redis.call("GET", KEYS[1]) == ARGV[1] then return redis.call("DEL", KEYS[1]) end return 0`

var store = redis.NewClient(&redis.Options{Addr: "redis:6379", MaxRetries: -1})

func main() {
	http.HandleFunc("POST /login", logIn)
	http.HandleFunc("POST /orders/7/pay", pay)
	log.Fatal(http.ListenAndServe(":8080", nil))
}

func logIn(w http.ResponseWriter, r *http.Request) {
	session, token := rand.Text(), rand.Text()
	if r.FormValue("password") != "right" {
		fmt.Fprint(w, `{"token": "none"}`)
		return
	}
	if err := store.SetNX(r.Context(), "session:"+session, token, time.Hour).Err(); err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	http.SetCookie(w, &http.Cookie{Name: "session", Value: session, Expires: time.Now().Add(time.Hour), Secure: true})
	fmt.Fprintf(w, `{"token": %q}`, token)
}

func pay(w http.ResponseWriter, r *http.Request) {
	ctx, owner := context.Background(), r.Header.Get("Request-Id")
	cookie, err := r.Cookie("session")
	if err != nil || "Bearer "+store.Get(ctx, "session:"+cookie.Value).Val() != r.Header.Get("Authorization") {
		http.Error(w, "log in first", http.StatusUnauthorized)
		return
	}
	if !store.SetNX(ctx, "lock:7", owner, 10*time.Second).Val() {
		http.Error(w, "busy", http.StatusConflict)
		return
	}
	if err := store.Incr(ctx, "paid:7").Err(); err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	}
	if os.Getenv("RELEASE") == "checked" {
		err = store.Eval(ctx, unlock, []string{"lock:7"}, owner).Err()
	} else {
		err = store.Del(ctx, "lock:7").Err() // BUG plain-delete
	}
	if err != nil {
		log.Print(err)
	}
}

// Each request has a label, as in actors.txtar.
//
// continues: at-main at-a1, at-a1 at-a2, at-b1 at-b2, at-main at-b3, at-a1 at-a3
// apart: at-a1 at-b1, at-a1 at-b2, at-a1 at-b3, at-later at-a2
package main

import (
	"log"
	"net/http"
	"time"
)

func get(label string) {
	response, err := http.Get("http://api.invalid/at-" + label)
	if err != nil {
		log.Fatal(err)
	}
	response.Body.Close()
}

func job(name string) {
	get(name + "1")
	go func() { go get(name + "2") }()
	time.AfterFunc(time.Second, func() { get(name + "3") })
}

func main() {
	get("main")
	go job("a")
	time.Sleep(time.Second / 10)
	go job("b")
	time.Sleep(time.Second / 10)
	get("later")
	time.Sleep(2 * time.Second)
}

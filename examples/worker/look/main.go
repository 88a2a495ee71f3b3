// Command look prints what its packages find before main, and what main finds. It is for a test: no lock is in it.
package main

import (
	crypto "crypto/rand"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"strings"
	"time"
)

var (
	name   = os.Getenv("NAME")
	chance = rand.Uint64()
	began  time.Time
	token  string
)

// Only who asks sees that the clock has gone on, and draws what nobody else does.
func init() {
	if os.Getenv("CLOCK") != "" {
		began = time.Now()
	}
	if os.Getenv("TOKEN") != "" {
		token = crypto.Text()
	}
}

func main() {
	fmt.Println(name, began.Unix(), time.Now().Unix(), token)
	fmt.Println("random", chance, rand.Uint64(), crypto.Text())
	switch os.Getenv("END") {
	case "gives up":
		os.Exit(1)
	case "panics":
		panic("no more")
	case "loops":
		//lint:ignore SA5002 The test is about a program that spins.
		for {
		}
	case "prints":
		for line := strings.Repeat("x", 1<<20); ; {
			fmt.Println(line)
		}
	case "collects":
		time.Sleep(2 * time.Second)
		for range 3 {
			runtime.GC()
			fmt.Print(strings.Repeat(" ", 100))
		}
		fmt.Println("collected", os.Getenv("NAME"))
	case "asks":
		_, _ = os.Stdout.Stat()
	}
}

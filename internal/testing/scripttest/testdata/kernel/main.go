// Kernel prints what a Go program sees of its PID, its signals and TCP keepalive.
package main

import (
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"os/signal"
	"syscall"
)

func main() {
	fmt.Println(os.Getpid(), os.Getppid())

	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM)
	must(syscall.Kill(os.Getpid(), syscall.SIGTERM))
	fmt.Println(<-signals)

	dialer := net.Dialer{KeepAliveConfig: net.KeepAliveConfig{Enable: true, Count: 2}}
	conn, err := dialer.Dial("tcp", "r1:6379")
	must(err)
	_, err = io.WriteString(conn, "*1\r\n$4\r\nPING\r\n")
	must(err)
	_, err = io.ReadAll(conn)
	fmt.Println("timed out:", errors.Is(err, syscall.ETIMEDOUT))

	must(syscall.Kill(os.Getpid(), syscall.SIGKILL))
	fmt.Println("survived")
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// Sockets sends a PING, and another after 2 s, and prints what becomes of the second.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"
)

func main() {
	switch os.Args[1] {
	case "retries":
		pingWithGoRedis(3)
	case "no-retries":
		pingWithGoRedis(-1)
	case "user-timeout":
		fmt.Println(ping(net.Dialer{Control: setUserTimeout}))
	case "no-option":
		fmt.Println(ping(net.Dialer{}))
	case "forbidden":
		fmt.Println(ping(net.Dialer{ControlContext: func(_ context.Context, network, address string, _ syscall.RawConn) error {
			return fmt.Errorf("%s %s is forbidden", network, address)
		}}))
	}
}

func pingWithGoRedis(retries int) {
	client := redis.NewClient(&redis.Options{MaxRetries: retries})
	if err := client.Ping(context.Background()).Err(); err != nil {
		log.Fatal(err)
	}
	time.Sleep(2 * time.Second)
	fmt.Println(client.Ping(context.Background()))
}

func ping(dialer net.Dialer) error {
	conn, err := dialer.Dial("tcp", "localhost:6379")
	if err != nil {
		return err
	}
	for range 2 {
		if err := conn.SetDeadline(time.Now().Add(time.Minute)); err != nil {
			return err
		}
		if _, err := io.WriteString(conn, "*1\r\n$4\r\nPING\r\n"); err != nil {
			return err
		}
		if _, err := io.ReadFull(conn, make([]byte, len("+PONG\r\n"))); err != nil {
			return err
		}
		time.Sleep(2 * time.Second)
	}
	return nil
}

package guesttest

import (
	"fmt"
	"strings"
	"time"
)

// Request returns an HTTP request without a body, such as that for "POST /pay".
func Request(methodAndPath string) string {
	return methodAndPath + " HTTP/1.1\r\nHost: localhost\r\n\r\n"
}

// Serve answers HTTP requests for ever, one at a time. A handler gets the method and the path, and
// returns a status. Like most servers, it wakes up regularly while it waits.
func (p *Process) Serve(address string, handle func(request string) (status int)) {
	p.ServeBodies(address, func(request string) (int, string) { return handle(request), p.Name()[:2] })
}

// ServeBodies is Serve for a handler that also chooses the body of its response.
func (p *Process) ServeBodies(address string, handle func(request string) (status int, body string)) {
	listener, buffer := p.Listen(address), make([]byte, 512)
	for {
		conn := listener.Accept()
		if conn == nil {
			p.wait(listener.Readable, 5*time.Second)
			continue
		}
		if n, err := conn.Read(buffer); err == nil {
			request, _, _ := strings.Cut(string(buffer[:n]), " HTTP/")
			status, body := handle(request)
			response := fmt.Sprintf("HTTP/1.1 %d\r\nContent-Length: %d\r\n\r\n%s", status, len(body), body)
			if err := conn.Write([]byte(response), p.caller()); err != nil {
				p.Log(err.Error())
			}
		}
		conn.Close()
		if after := p.AfterResponse; after != nil {
			p.AfterResponse = nil
			after()
		}
	}
}

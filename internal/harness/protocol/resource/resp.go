package resource

import (
	"strings"

	"locksim/internal/base/resp"
	"locksim/models"
)

// parseRESP treats the resource as a Redis server from before version 6 with a
// single string, which every key names.
func (c *conn) parseRESP() *call {
	args, rest, ok := resp.Next(c.partial)
	if !ok {
		return nil
	}
	c.partial = rest
	local := func(reply string) *call { return &call{format: func(any) string { return reply }} }
	name := strings.ToUpper(args[0])
	x := &call{text: name + " on " + c.host, format: respReply, write: models.WriteRequest{Object: c.host}}
	if len(args) > 1 {
		x.redisKey = args[1]
	}
	switch {
	case name == "SET" && len(args) > 2:
		x.write.Value, x.hasOptions = args[2], len(args) > 3
	case name == "GET":
		x.readOnly = true
	case name == "HELLO":
		return local("-ERR unknown command 'HELLO'\r\n")
	case name == "INFO":
		return local(resp.Bulk("loading:0\r\n"))
	case name == "CLIENT", name == "PING", name == "SELECT", name == "AUTH", name == "QUIT":
		return local("+OK\r\n")
	default:
		return c.fail(name + " on " + c.host + ":6379, which has only GET and SET (any other host name has all commands)")
	}
	return x
}

func respReply(answer any) string {
	switch answer := answer.(type) {
	case models.Object:
		if answer.Version == 0 {
			return "$-1\r\n"
		}
		return resp.Bulk(answer.Value)
	case models.Written:
		if answer.OK {
			return "+OK\r\n"
		}
		return "-ERR the write was refused\r\n"
	}
	return "-BUSY Redis is busy running a script.\r\n"
}

package wire

import (
	"fmt"
	"slices"
	"strings"
)

// method is a method of the specification, or of RabbitMQ's extensions.
type method struct {
	class, id int
	name      string
	// fields holds NAME:TYPE pairs. A type is the width of an integer, b for a bit, s and S for a short and a long
	// string, or t for a table.
	fields string
}

const closeFields = "code:2 text:s class:2 method:2"

var methods = []method{
	{10, 10, "connection.start", "major:1 minor:1 properties:t mechanisms:S locales:S"},
	{10, 11, "connection.start-ok", "properties:t mechanism:s response:S locale:s"},
	{10, 30, "connection.tune", "channel-max:2 frame-max:4 heartbeat:2"},
	{10, 31, "connection.tune-ok", "channel-max:2 frame-max:4 heartbeat:2"},
	{10, 40, "connection.open", "vhost:s _:s _:b"},
	{10, 41, "connection.open-ok", "_:s"},
	{10, 50, "connection.close", closeFields},
	{10, 51, "connection.close-ok", ""},
	{10, 70, "connection.update-secret", ""},
	{20, 10, "channel.open", "_:s"},
	{20, 11, "channel.open-ok", "_:S"},
	{20, 20, "channel.flow", "active:b"},
	{20, 40, "channel.close", closeFields},
	{20, 41, "channel.close-ok", ""},
	{40, 10, "exchange.declare", "_:2 exchange:s type:s passive:b durable:b auto-delete:b internal:b no-wait:b arguments:t"},
	{40, 11, "exchange.declare-ok", ""},
	{40, 20, "exchange.delete", "_:2 exchange:s if-unused:b no-wait:b"},
	{40, 21, "exchange.delete-ok", ""},
	{40, 30, "exchange.bind", ""},
	{40, 40, "exchange.unbind", ""},
	{50, 10, "queue.declare", "_:2 queue:s passive:b durable:b exclusive:b auto-delete:b no-wait:b arguments:t"},
	{50, 11, "queue.declare-ok", "queue:s messages:4 consumers:4"},
	{50, 20, "queue.bind", "_:2 queue:s exchange:s key:s no-wait:b arguments:t"},
	{50, 21, "queue.bind-ok", ""},
	{50, 30, "queue.purge", "_:2 queue:s no-wait:b"},
	{50, 31, "queue.purge-ok", "messages:4"},
	{50, 40, "queue.delete", "_:2 queue:s if-unused:b if-empty:b no-wait:b"},
	{50, 41, "queue.delete-ok", "messages:4"},
	{50, 50, "queue.unbind", "_:2 queue:s exchange:s key:s arguments:t"},
	{50, 51, "queue.unbind-ok", ""},
	{60, 10, "basic.qos", "size:4 count:2 global:b"},
	{60, 11, "basic.qos-ok", ""},
	{60, 20, "basic.consume", "_:2 queue:s consumer:s no-local:b no-ack:b exclusive:b no-wait:b arguments:t"},
	{60, 21, "basic.consume-ok", "consumer:s"},
	{60, 30, "basic.cancel", "consumer:s no-wait:b"},
	{60, 31, "basic.cancel-ok", "consumer:s"},
	{60, 40, "basic.publish", "_:2 exchange:s key:s mandatory:b immediate:b"},
	{60, 50, "basic.return", "code:2 text:s exchange:s key:s"},
	{60, 60, "basic.deliver", "consumer:s tag:8 redelivered:b exchange:s key:s"},
	{60, 70, "basic.get", "_:2 queue:s no-ack:b"},
	{60, 71, "basic.get-ok", "tag:8 redelivered:b exchange:s key:s messages:4"},
	{60, 72, "basic.get-empty", "_:s"},
	{60, 80, "basic.ack", "tag:8 multiple:b"},
	{60, 90, "basic.reject", "tag:8 requeue:b"},
	{60, 110, "basic.recover", "requeue:b"},
	{60, 111, "basic.recover-ok", ""},
	{60, 120, "basic.nack", "tag:8 multiple:b requeue:b"},
	{85, 10, "confirm.select", "no-wait:b"},
	{85, 11, "confirm.select-ok", ""},
	{90, 10, "tx.select", ""},
}

// propertyFields are the properties of a message, in the order of their flags from the highest bit down.
var propertyFields = strings.Fields("content-type:s content-encoding:s headers:t delivery-mode:1 priority:1 correlation-id:s " +
	"reply-to:s expiration:s message-id:s timestamp:8 type:s user-id:s app-id:s cluster-id:s")

// ID returns the numbers of a method, or zeros if it is not known.
func ID(name string) (class, id int) {
	for _, m := range methods {
		if m.name == name {
			return m.class, m.id
		}
	}
	return 0, 0
}

func hasContent(name string) bool {
	return slices.Contains([]string{"basic.publish", "basic.return", "basic.deliver", "basic.get-ok"}, name)
}

// method reads a method frame. One that is not known is named by its numbers.
func (r *reader) method(channel int) Command {
	class, id := r.int(2), r.int(2)
	for _, m := range methods {
		if m.class == class && m.id == id {
			return Command{Channel: channel, Name: m.name, Fields: r.fields(m.fields)}
		}
	}
	return Command{Channel: channel, Name: fmt.Sprintf("%d.%d", class, id)}
}

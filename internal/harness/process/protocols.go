package process

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"locksim/internal/harness/protocol"
	"locksim/internal/harness/protocol/amqp"
	"locksim/internal/harness/protocol/consul"
	"locksim/internal/harness/protocol/declared"
	"locksim/internal/harness/protocol/etcd"
	"locksim/internal/harness/protocol/kubernetes"
	"locksim/internal/harness/protocol/mongodb"
	"locksim/internal/harness/protocol/mysql"
	"locksim/internal/harness/protocol/postgres"
	"locksim/internal/harness/protocol/redis"
	"locksim/internal/harness/protocol/resource"
	"locksim/internal/harness/protocol/zookeeper"
	"locksim/internal/simulator/database"
)

// This is the only file of the package that names a server.

// protocols lists the wire protocols. The first that serves a connection gets it.
var protocols = []protocol.Protocol{
	amqp.Protocol{},
	mongodb.Protocol{},
	postgres.Protocol{},
	mysql.Protocol{},
	etcd.Protocol{},
	kubernetes.Protocol{},
	zookeeper.Protocol{},
	consul.Protocol{},
	resource.Protocol{},
	redis.Protocol{},
}

// Declarations returns what each protocol simulates, in the order of the servers' names.
func Declarations() (servers []declared.Server) {
	for _, p := range protocols {
		servers = append(servers, p.Declared())
	}
	slices.SortFunc(servers, func(a, b declared.Server) int { return cmp.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name)) })
	return servers
}

// otherServer is one that is not simulated, with a way around that other than doing without it.
type otherServer struct{ name, remedy string }

// otherServers names what usually listens on a port, for the message when no
// protocol serves a connection.
var otherServers = map[string]otherServer{
	"2379": {"etcd", "use --etcd"}, "5432": {"PostgreSQL", "use --postgres"}, "5672": {name: "AMQP other than 0-9-1"},
	"9042": {name: "Cassandra"}, "9092": {name: "Kafka"}, "11211": {name: "memcached"}, "27017": {"MongoDB", "use --mongodb"},
}

// usualPlaces names the real databases that a test can add by itself, by their default ports and the files of their sockets.
var usualPlaces = map[string]string{
	"5432": database.PostgresName, ".s.PGSQL.5432": database.PostgresName,
	"3306": database.MySQLName, "mysql.sock": database.MySQLName, "mysqld.sock": database.MySQLName,
}

// usualPlace returns the port of an address, or else the name of its socket.
func usualPlace(to protocol.Address) string { return cmp.Or(to.Port, path.Base(to.Host)) }

// greetingServers are those whose clients wait for the server to speak first.
var greetingServers = map[string]otherServer{
	"25": {name: "SMTP"}, "587": {name: "SMTP"}, "1025": {name: "SMTP"}, "2525": {name: "SMTP"}, "4222": {name: "NATS"},
	"3306": useMySQL, "mysql.sock": useMySQL, "mysqld.sock": useMySQL,
}

var useMySQL = otherServer{"MySQL", "use --mysql"}

package consul

import (
	"net/http"
	"regexp"

	"locksim/internal/harness/protocol"
)

const datacenter = "dc1"

// registration matches what a service sends to announce itself and its health.
var registration = regexp.MustCompile(`^/v1/agent/(service|check)/(register|deregister|maintenance|pass|warn|fail|update)(?:/(.*))?$`)

// routeAgent answers what an application asks while it starts. There is no catalog, so it cannot find other services.
func (x *call) routeAgent() {
	const raftPort = ":8300"
	c, request := x.conn, x.Method+" "+x.URL.Path
	switch {
	case x.Method == http.MethodPut && registration.MatchString(x.URL.Path):
		parts := registration.FindStringSubmatch(x.URL.Path)
		x.routeRegistration(parts[1], parts[2], parts[3])
	case request == "GET /v1/agent/self":
		behaviours.CheckIf(c.Client.Role() == protocol.Subject, c.everywhere(), sharedAgent)
		config := map[string]any{"Datacenter": datacenter, "NodeName": c.agent(), "Version": "1.7.3"}
		x.answerWith(success(map[string]any{"Config": config, "Member": map[string]any{"Name": c.agent()}}))
	case request == "GET /v1/status/leader":
		x.serve = func() {
			address := ""
			if leader := c.Node.Leader(); leader != nil {
				address = leader.Name() + raftPort
			}
			x.reply(success(address))
		}
	case request == "GET /v1/catalog/services":
		behaviours.CheckIf(len(c.cluster.services) > 0, x.use(), ownCatalog)
		services := func(*member) response { return success(map[string][]string{service: {}}).at(1) }
		x.serve = func() { x.query(func(string) bool { return false }, services, nil) }
	default:
		x.lack(request)
	}
}

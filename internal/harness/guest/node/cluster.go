package node

import "strings"

// clusterWorker recognizes the environment that cluster.fork gives a worker. It returns one in which the
// worker does not look for its primary, and bootstrap/cluster.cjs takes over.
func clusterWorker(env []string) (own []string, isWorker bool) {
	for _, pair := range env {
		if id, found := strings.CutPrefix(pair, "NODE_UNIQUE_ID="); found {
			own, isWorker = append(own, "LOCKSIM_CLUSTER_WORKER="+id), true
		} else if !strings.HasPrefix(pair, "NODE_CHANNEL_") {
			own = append(own, pair)
		}
	}
	return own, isWorker
}

package kubernetes

import (
	"locksim/internal/harness/protocol/raftconn"
	"locksim/sim"
)

const (
	apiHost        = "kubernetes.default.svc"
	home           = "/home/app"
	kubeconfigPath = home + "/.kube/config"
	serviceAccount = "/var/run/secrets/kubernetes.io/serviceaccount/"
)

const kubeconfig = `apiVersion: v1
kind: Config
current-context: locksim
clusters: [{name: locksim, cluster: {server: "https://` + apiHost + `"}}]
contexts: [{name: locksim, context: {cluster: locksim, user: locksim, namespace: default}}]
users: [{name: locksim, user: {token: locksim}}]
`

// authority is a certificate for clients to load. Nothing is verified against
// it, because HTTPS is served as HTTP.
const authority = `-----BEGIN CERTIFICATE-----
MIIBOjCB7aADAgECAhQYHu3yX13h6a/TrZ55BqAMGkyVHzAFBgMrZXAwEjEQMA4G
A1UEAwwHbG9ja3NpbTAgFw0yNjEyMjUwMzA0NDVaGA8yMTI2MTIwMTAzMDQ0NVow
EjEQMA4GA1UEAwwHbG9ja3NpbTAqMAUGAytlcAMhAI9nYcB5UWNaJ10NjU9ieTmI
9etysWsXldkNfeee3mgxo1MwUTAdBgNVHQ4EFgQUKzFEelilVihG79jjr93YcPcL
8jQwHwYDVR0jBBgwFoAUKzFEelilVihG79jjr93YcPcL8jQwDwYDVR0TAQH/BAUw
AwEB/zAFBgMrZXADQQArRClQn629UEHitjhAFi0X65EN8cA4SvrFyORt3hOUgV7T
YAcObAiFji/XOMGtLl4KeynTqF6907an+We857gB
-----END CERTIFICATE-----
`

// Env implements [protocol.Protocol].
func (Protocol) Env(w *sim.World) []string {
	if len(raftconn.Nodes(w, service)) == 0 {
		return nil
	}
	return []string{"KUBERNETES_SERVICE_HOST=" + apiHost, "KUBERNETES_SERVICE_PORT=443",
		"KUBECONFIG=" + kubeconfigPath, "HOME=" + home, "POD_NAMESPACE=default"}
}

// Mount implements [protocol.Mounter].
func (Protocol) Mount(w *sim.World, hostname string) (env []string, files map[string]string) {
	if len(raftconn.Nodes(w, service)) == 0 {
		return nil, nil
	}
	return []string{"POD_NAME=" + hostname}, map[string]string{
		kubeconfigPath:               kubeconfig,
		serviceAccount + "token":     "locksim",
		serviceAccount + "namespace": "default",
		serviceAccount + "ca.crt":    authority,
	}
}

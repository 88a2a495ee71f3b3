// Lease is a leader in a pod that uses the Lease API without client-go, which takes minutes to compile.
// With -bug it goes on working when its renewals fail.
package main

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"flag"
	"log"
	"net"
	"net/http"
	"os"
	"time"
)

const ttl, period = 15 * time.Second, 3 * time.Second

var errNotFound = errors.New("no such lease")

type lease struct {
	Metadata struct {
		Name    string `json:"name"`
		Version string `json:"resourceVersion,omitempty"`
	} `json:"metadata"`
	Spec struct {
		Holder  string `json:"holderIdentity"`
		Seconds int    `json:"leaseDurationSeconds"`
		Renewed string `json:"renewTime,omitempty"`
	} `json:"spec"`
}

type candidate struct {
	client *http.Client
	// version is the last one that it has read, and since when it first did.
	version string
	since   time.Time
}

func main() {
	bug := flag.Bool("bug", false, "never stop leading")
	flag.Parse()
	authority, err := os.ReadFile("/var/run/secrets/kubernetes.io/serviceaccount/ca.crt")
	roots := x509.NewCertPool()
	if err != nil || !roots.AppendCertsFromPEM(authority) {
		log.Fatal("the service account has no certificate: ", err)
	}
	c := candidate{client: &http.Client{Timeout: period, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}}
	for leads := false; ; time.Sleep(period) {
		holds, err := c.acquireOrRenew()
		if err != nil {
			log.Print(err)
		}
		leads = holds || leads && *bug
		if !leads {
			continue
		}
		response, err := c.client.Post("http://reports/latest", "text/plain", nil)
		if err != nil {
			log.Print(err)
			continue
		}
		response.Body.Close()
	}
}

func (c *candidate) acquireOrRenew() (bool, error) {
	var l lease
	method, path, self := http.MethodPut, "/report", os.Getenv("POD_NAME")
	switch err := c.call(http.MethodGet, path, nil, &l); {
	case errors.Is(err, errNotFound):
		method, path, l.Metadata.Name = http.MethodPost, "", "report"
	case err != nil:
		return false, err
	case l.Metadata.Version != c.version:
		c.version, c.since = l.Metadata.Version, time.Now()
	}
	if l.Spec.Holder != "" && l.Spec.Holder != self && time.Since(c.since) < ttl {
		return false, nil
	}
	l.Spec.Holder, l.Spec.Seconds, l.Spec.Renewed = self, int(ttl.Seconds()), time.Now().UTC().Format("2006-01-02T15:04:05.000000Z")
	body, err := json.Marshal(l)
	if err == nil {
		err = c.call(method, path, body, &l)
	}
	return err == nil, err
}

func (c *candidate) call(method, path string, body []byte, reply *lease) error {
	host := net.JoinHostPort(os.Getenv("KUBERNETES_SERVICE_HOST"), os.Getenv("KUBERNETES_SERVICE_PORT"))
	const leases = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
	request, err := http.NewRequest(method, "https://"+host+leases+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := c.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	switch response.StatusCode {
	case http.StatusOK, http.StatusCreated:
		return json.NewDecoder(response.Body).Decode(reply)
	case http.StatusNotFound:
		return errNotFound
	}
	return errors.New(response.Status)
}

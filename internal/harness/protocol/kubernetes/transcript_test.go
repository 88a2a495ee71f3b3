package kubernetes_test

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"locksim/internal/testing/guesttest"
	"locksim/internal/testing/realredis"
	"locksim/internal/testing/wiretest"
)

// transcript holds what kube-apiserver 1.34.3 answered. A line has the method, the path below
// the Leases and the body, and behind a tab the answer. The resource versions are called v1, v2
// and so on, in the order of their appearance.
const transcript = "testdata/transcript.txt"

var (
	binaries = flag.String("kubernetes", "", "a folder with kube-apiserver and etcd, to check the transcript against")
	update   = flag.Bool("update", false, "with -kubernetes: record the transcript")
)

type server func(method, path, body string) (status, response string)

// play sends the transcript's requests, and returns it as it was and with the server's answers.
func play(t *testing.T, send server) (recorded, answered string) {
	text, err := os.ReadFile(transcript)
	require.NoError(t, err)
	var versions []string
	for line := range strings.Lines(string(text)) {
		request, _, _ := strings.Cut(strings.TrimSpace(line), "\t")
		words := strings.SplitN(request+" ", " ", 3)
		for i, version := range versions {
			words[2] = strings.ReplaceAll(words[2], fmt.Sprintf(`"v%d"`, i+1), `"`+version+`"`)
		}
		status, response := send(words[0], leases+words[1], words[2])
		detail := gjson.Get(response, "reason").Str
		if version := gjson.Get(response, "metadata.resourceVersion").Str; version != "" {
			if !slices.Contains(versions, version) {
				versions = append(versions, version)
			}
			detail = fmt.Sprintf("v%d %s", slices.Index(versions, version)+1, gjson.Get(response, "spec|@ugly").Raw)
		}
		answered += strings.TrimSpace(request+"\t"+status+" "+detail) + "\n"
	}
	return string(text), answered
}

func simulatedServer(p *guesttest.Process) server {
	return func(method, path, body string) (string, string) {
		head, response, _ := strings.Cut(send(p, method, path, body), "\r\n\r\n")
		return strings.Fields(head)[1], response
	}
}

func TestSimulatedServerMatchesTranscript(t *testing.T) {
	var recorded, answered string
	log := simulate(t, func(p *guesttest.Process) { recorded, answered = play(t, simulatedServer(p)) })
	require.Empty(t, log.Unsupported)
	require.NotEmpty(t, recorded)
	require.Equal(t, recorded, answered)
}

// The transcript and the random sequences share a server, which is slow to start.
func TestRealServerMatchesModel(t *testing.T) {
	if *binaries == "" {
		t.Skip("needs -kubernetes FOLDER")
	}
	real := startAPIServer(t)
	_, answered := play(t, real)
	wiretest.RequireTranscript(t, transcript, answered, *update)
	d := differential(t, real)
	d.Record(t, casesFile, *update)
	d.Explore(t, 80)
}

// startAPIServer starts kube-apiserver and its etcd on loopback, with a new key and token.
func startAPIServer(t *testing.T) server {
	dir, token := t.TempDir(), rand.Text()
	file := func(name string, content []byte) string {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
		return filepath.Join(dir, name)
	}
	start := func(name string, args ...string) {
		command := exec.Command(filepath.Join(*binaries, name), args...)
		var output strings.Builder
		command.Stderr = &output
		require.NoError(t, command.Start())
		t.Cleanup(func() {
			require.NoError(t, command.Process.Kill())
			if err := command.Wait(); t.Failed() {
				t.Logf("%s: %v\n%s", name, err, output.String()[max(0, output.Len()-2000):])
			}
		})
	}
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	require.NoError(t, err)
	keyFile := file("accounts.key", pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}))
	etcd, peer, port := "http://127.0.0.1:"+realredis.FreePort(t), "http://127.0.0.1:"+realredis.FreePort(t), realredis.FreePort(t)
	start("etcd", "--data-dir", filepath.Join(dir, "etcd"), "--listen-client-urls", etcd, "--advertise-client-urls", etcd,
		"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", "default="+peer)
	start("kube-apiserver", "--etcd-servers", etcd, "--cert-dir", dir, "--bind-address", "127.0.0.1", "--secure-port", port,
		"--advertise-address", "127.0.0.1", "--endpoint-reconciler-type", "none", "--service-cluster-ip-range", "10.0.0.0/24",
		"--token-auth-file", file("tokens.csv", []byte(token+",test,1,system:masters\n")), "--service-account-issuer", "test",
		"--service-account-key-file", keyFile, "--service-account-signing-key-file", keyFile)

	// The server signs its own certificate when it starts.
	client := http.Client{Timeout: time.Minute, Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	do := func(method, path, body string) (*http.Response, error) {
		request, err := http.NewRequest(method, "https://127.0.0.1:"+port+path, strings.NewReader(body))
		if err != nil {
			return nil, err
		}
		request.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/json"}}
		return client.Do(request)
	}
	// It serves reads before its admission plugins are ready for writes.
	for _, path := range []string{"/readyz", "/api/v1/namespaces/default"} {
		require.Eventually(t, func() bool {
			response, err := do("GET", path, "")
			return err == nil && response.Body.Close() == nil && response.StatusCode == http.StatusOK
		}, 3*time.Minute, 200*time.Millisecond, path)
	}
	return func(method, path, body string) (string, string) {
		response, err := do(method, path, body)
		require.NoError(t, err)
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		require.NoError(t, err)
		return fmt.Sprint(response.StatusCode), string(text)
	}
}

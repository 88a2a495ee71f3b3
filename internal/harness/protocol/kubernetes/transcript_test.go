package kubernetes_test

import (
	"bufio"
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
	"regexp"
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

// transcript holds what kube-apiserver 1.34.3 answered. A line has the method, the path below the Leases and the body,
// and behind a tab the answer as [versions.normalize] leaves it. The path may end in #HEADER:VALUE.
const transcript = "testdata/transcript.txt"

var (
	binaries = flag.String("kubernetes", "", "a folder with kube-apiserver and etcd, to check the transcript against")
	update   = flag.Bool("update", false, "with -kubernetes: record the transcript")
)

type server func(method, path string, header http.Header, body string) (status, contentType, response string)

// ask sends a request in the form of the transcript.
func (send server) ask(request string) (status, contentType, response string) {
	words := strings.SplitN(request+" ", " ", 3)
	path, extra, _ := strings.Cut(words[1], "#")
	header := http.Header{"Content-Type": {"application/json"}, "User-Agent": {"worker/1"}}
	if name, value, found := strings.Cut(extra, ":"); found {
		header.Set(name, value)
	}
	return send(words[0], leases+path, header, words[2])
}

// versions holds the resource versions in the order of their appearance.
type versions []string

var (
	assignedUID  = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)
	assignedTime = regexp.MustCompile(`("(creationTimestamp|time)": ?)"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ"`)
)

// normalize returns a whole answer on one line, without what differs between two real servers: UIDs, the server's times, the
// order of managedFields, which goes by those times, and the versions, which it calls v1, v2 and so on.
func (seen *versions) normalize(status, contentType, body string) string {
	if version := gjson.Get(body, "metadata.resourceVersion").Str; version != "" {
		if !slices.Contains(*seen, version) {
			*seen = append(*seen, version)
		}
		named := fmt.Sprintf(`$1"v%d"`, slices.Index(*seen, version)+1)
		body = regexp.MustCompile(`("resourceVersion": ?)"`+version+`"`).ReplaceAllString(body, named)
	}
	body = assignedTime.ReplaceAllString(assignedUID.ReplaceAllString(body, "UID"), `$1"TIME"`)
	var entries, swaps []string
	for _, entry := range gjson.Get(body, "metadata.managedFields").Array() {
		entries = append(entries, entry.Raw)
	}
	for i, entry := range slices.Sorted(slices.Values(entries)) {
		swaps = append(swaps, entries[i], entry)
	}
	return status + " " + contentType + " " + strings.ReplaceAll(strings.NewReplacer(swaps...).Replace(body), "\n", `\n`)
}

// play sends the transcript's requests, and returns it as it was and with the server's answers.
func play(t *testing.T, send server) (recorded, answered string) {
	text, err := os.ReadFile(transcript)
	require.NoError(t, err)
	var seen versions
	for line := range strings.Lines(string(text)) {
		request, _, _ := strings.Cut(strings.TrimSpace(line), "\t")
		sent := request
		for i, version := range seen {
			sent = strings.ReplaceAll(sent, fmt.Sprintf(`"resourceVersion":"v%d"`, i+1), `"resourceVersion":"`+version+`"`)
		}
		answered += request + "\t" + seen.normalize(send.ask(sent)) + "\n"
	}
	return string(text), answered
}

func simulatedServer(t *testing.T, p *guesttest.Process) server {
	conn := wiretest.Dial(p, "kubernetes.default.svc:443")
	return func(method, path string, header http.Header, body string) (string, string, string) {
		var lines strings.Builder
		require.NoError(t, header.Write(&lines))
		_, err := fmt.Fprintf(conn, "%s %s HTTP/1.1\r\nHost: api\r\n%sContent-Length: %d\r\n\r\n%s", method, path, &lines, len(body), body)
		require.NoError(t, err)
		response, err := http.ReadResponse(bufio.NewReader(conn), nil)
		require.NoError(t, err)
		return readAnswer(t, response)
	}
}

func readAnswer(t *testing.T, response *http.Response) (status, contentType, body string) {
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	return fmt.Sprint(response.StatusCode), response.Header.Get("Content-Type"), string(text)
}

func TestSimulatedServerMatchesTranscript(t *testing.T) {
	var recorded, answered string
	log := refined(t, func(p *guesttest.Process) { recorded, answered = play(t, simulatedServer(t, p)) })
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
	do := func(method, path string, header http.Header, body string) (*http.Response, error) {
		request, err := http.NewRequest(method, "https://127.0.0.1:"+port+path, strings.NewReader(body))
		if err != nil {
			return nil, err
		}
		request.Header = header
		header.Set("Authorization", "Bearer "+token)
		return client.Do(request)
	}
	// It serves reads before its admission plugins are ready for writes.
	for _, path := range []string{"/readyz", "/api/v1/namespaces/default"} {
		require.Eventually(t, func() bool {
			response, err := do("GET", path, http.Header{}, "")
			return err == nil && response.Body.Close() == nil && response.StatusCode == http.StatusOK
		}, 3*time.Minute, 200*time.Millisecond, path)
	}
	return func(method, path string, header http.Header, body string) (string, string, string) {
		response, err := do(method, path, header, body)
		require.NoError(t, err)
		return readAnswer(t, response)
	}
}

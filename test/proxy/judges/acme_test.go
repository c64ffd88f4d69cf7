package judges

import (
	"crypto"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/crypto/acme"
)

// A node is a proxy with automatic certificates.
type node struct {
	t       *testing.T
	folder  string
	tlsPort int
	cmd     *exec.Cmd
}

// newNode returns a node whose site refuses or redirects every request. With httpPort 0, it only has TLS.
func newNode(t *testing.T, settings, names string, httpPort, tlsPort int) *node {
	folder, err := os.MkdirTemp("", "acme") // short, for the socket
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(folder) })

	listen := fmt.Sprintf("listen %s tls\n", local(tlsPort))
	if httpPort != 0 {
		listen += fmt.Sprintf("listen %s\n", local(httpPort))
	}

	must(t, os.WriteFile(filepath.Join(folder, "conf"), fmt.Appendf(nil,
		"drover {\nproxy {\n%s}\nsite %s {\n%scertificate auto\nredirect https://www.example\ndeny all\nstatus 200\n}\n}\n", settings, names, listen), 0o600))
	return &node{t: t, folder: folder, tlsPort: tlsPort}
}

func (n *node) command(args ...string) *exec.Cmd {
	cmd := exec.Command(os.Getenv("DROVER"), append([]string{"proxy"}, args...)...)
	cmd.Env = append(os.Environ(), "DROVER_RUN="+n.folder)
	return cmd
}

func (n *node) start() *node {
	n.cmd = n.command("-f", filepath.Join(n.folder, "conf"), "--state", n.folder, "--stop-timeout", "1m")
	start(n.t, n.tlsPort, n.cmd)
	return n
}

func (n *node) kill() {
	must(n.t, n.cmd.Process.Kill())
	_, _ = n.cmd.Process.Wait()
}

type nodeStatus struct {
	PID     int
	Verdict struct{ Problems []struct{ Code string } }
}

func (n *node) status() (s nodeStatus, err error) {
	out, err := n.command("status", "--json").Output()
	if err != nil {
		return s, err
	}
	return s, json.Unmarshal(out, &s)
}

func (n *node) awaitProblems(want string) {
	n.t.Helper()
	eventually(n.t, "the problems are "+want, func() bool {
		s, err := n.status()
		return err == nil && fmt.Sprint(s.Verdict.Problems) == want
	})
}

func TestACMEOneNode(t *testing.T) {
	t.Parallel()

	ca := startPebble(t, 14000, 90*24*time.Hour)
	n := newNode(t, ca.block(ca.caFile), "blocked.example www.example example.test *.example", ca.httpPort, 14009).start()
	first := ca.await(n.tlsPort, "www.example")

	ca.await(n.tlsPort, "example.test")
	n.awaitProblems("[{proxy_certificate_missing} {proxy_name_uncovered}]")
	if ca.serial(n.tlsPort, "other.example") != "" {
		t.Error("a client has made the proxy order a certificate")
	}

	out, err := n.command("certificates").Output()
	must(t, err)
	t.Logf("\n%s", out)

	for _, want := range []string{"www.example valid 89d ECDSA P-256 auto, renews in 59d", "blocked.example missing auto, retries in", "forbidden by policy"} {
		if !strings.Contains(strings.Join(strings.Fields(string(out)), " "), want) {
			t.Errorf("the list lacks %q", want)
		}
	}

	n.kill()
	if got := ca.serial(n.start().tlsPort, "www.example"); got != first {
		t.Errorf("after a restart: got serial %q, want %s", got, first)
	}

	ca.expectIssued(2)
}

func TestACMERenewsWithOnlyTLS(t *testing.T) {
	t.Parallel()
	ca := startPebble(t, 14010, 12*time.Second)
	n := newNode(t, ca.block(ca.caFile), "www.example", 0, ca.tlsPort).start()
	first := ca.await(n.tlsPort, "www.example")
	eventually(t, "it is renewed", func() bool { return ca.await(n.tlsPort, "www.example") != first })
}

// The authority only reaches the node "front", which can't order. Two others race for each name.
func TestACMESeveralNodes(t *testing.T) {
	t.Parallel()

	const names = "a.example b.example c.example"
	ca := startPebble(t, 14020, 90*24*time.Hour)
	key := filepath.Join(t.TempDir(), "proxy.key")
	must(t, exec.Command(os.Getenv("DROVER"), "proxy", "key", key).Run())

	member := func(i, httpPort int, caFile string) *node {
		peers := fmt.Sprintf("peers {\nlisten %s\nnode %s %s %s %s\nkey_file %s\n}\n",
			local(14030+i), local(14030), local(14031), local(14032), local(14033), key)
		return newNode(t, ca.block(caFile)+peers, names, httpPort, 14040+i)
	}

	front := member(0, ca.httpPort, loopbackCertificate(t)).start()
	nodes := []*node{front, member(1, 14051, ca.caFile).start(), member(2, 14052, ca.caFile).start()}
	agree := func() {
		t.Helper()

		for name := range strings.FieldsSeq(names) {
			for _, n := range nodes {
				if got, want := ca.await(n.tlsPort, name), ca.await(front.tlsPort, name); got != want {
					t.Errorf("%s at port %d: got serial %s, want %s", name, n.tlsPort, got, want)
				}
			}
		}

		ca.expectIssued(3)
	}

	agree()
	front.awaitProblems("[{proxy_peer_fails}]")

	nodes = append(nodes, member(3, 14053, ca.caFile).start())
	agree()
	front.awaitProblems("[]")
}

// The validation is held up until the successor has the sockets.
func TestACMEUpgradeDuringOrder(t *testing.T) {
	t.Parallel()

	ca := startPebble(t, 14060, 90*24*time.Hour)
	arrived := make(chan struct{})

	upgraded := make(chan struct{})
	arrive := sync.OnceFunc(func() { close(arrived) })
	relay := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: local(14068)})
	vip := &http.Server{Addr: local(ca.httpPort), Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		arrive()
		select {
		case <-upgraded:
			relay.ServeHTTP(w, r)
		case <-r.Context().Done():
		}
	})}

	go func() { _ = vip.ListenAndServe() }()
	defer vip.Close()

	n := newNode(t, ca.block(ca.caFile), "www.example", 14068, 14069).start()
	select {
	case <-arrived:
	case <-time.After(time.Minute):
		t.Fatal("no validation has arrived")
	}

	must(t, n.command("upgrade").Run())
	next, err := n.status()
	must(t, err)
	if next.PID <= 1 || next.PID == n.cmd.Process.Pid {
		t.Fatalf("the successor has PID %d", next.PID)
	}

	t.Cleanup(func() { _ = syscall.Kill(next.PID, syscall.SIGKILL) })

	close(upgraded)

	ca.await(n.tlsPort, "www.example")
	ca.expectIssued(1)
	if got := strings.Count(read(t, ca.log), "Added order"); got != 1 {
		t.Errorf("got %d orders, want 1", got)
	}
}

func TestACMERevoked(t *testing.T) {
	t.Parallel()

	p := startPebble(t, 14100, 90*24*time.Hour)
	n := newNode(t, p.block(p.caFile), "www.example", p.httpPort, p.tlsPort).start()
	first := p.await(p.tlsPort, "www.example")

	var record struct{ PEM string }
	eventually(t, "the certificate is stored", func() bool {
		text, _ := os.ReadFile(filepath.Join(n.folder, "certificates", "www.example.json"))
		return json.Unmarshal(text, &record) == nil && record.PEM != ""
	})

	pair, err := tls.X509KeyPair([]byte(record.PEM), []byte(record.PEM))
	must(t, err)
	owner := acme.Client{DirectoryURL: "https://" + local(p.port) + "/dir", HTTPClient: p.client}
	must(t, owner.RevokeCert(t.Context(), pair.PrivateKey.(crypto.Signer), pair.Leaf.Raw, acme.CRLReasonKeyCompromise))
	must(t, n.command("reload").Run())
	eventually(t, "another certificate serves", func() bool { return p.await(p.tlsPort, "www.example") != first })
	p.expectIssued(2)
}

package judges

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// A pebble is Let's Encrypt's test server. It resolves every name to 127.0.0.1, and validates at ports of its own.
type pebble struct {
	t                 *testing.T
	port              int // of the directory; the next nine are reserved too
	httpPort, tlsPort int
	caFile, log       string
	client            *http.Client
	roots             *x509.CertPool // of the certificates that it issues
}

func startPebble(t *testing.T, port int, lifetime time.Duration) *pebble {
	folder := t.TempDir()
	p := &pebble{t: t, port: port, httpPort: port + 4, tlsPort: port + 5, caFile: loopbackCertificate(t), log: filepath.Join(folder, "log")}
	dns := local(port + 2)
	config := filepath.Join(folder, "pebble.json")
	start(t, port+2, exec.Command(tool("pebble-challtestsrv"), "-dnsserver", dns, "-management", local(port+3),
		"-defaultIPv6=", "-http01=", "-https01=", "-tlsalpn01=", "-doh="))

	must(t, os.WriteFile(config, fmt.Appendf(nil, `{"pebble": {
		"listenAddress": %q, "managementListenAddress": %q, "certificate": %q, "privateKey": %[3]q, "httpPort": %d, "tlsPort": %d,
		"domainBlocklist": ["blocked.example"], "retryAfter": {"authz": 1, "order": 1}, "keyAlgorithm": "ecdsa",
		"profiles": {"default": {"validityPeriod": %.0f}}}}`, local(port), local(port+1), p.caFile, p.httpPort, p.tlsPort, lifetime.Seconds()), 0o600))

	cmd := exec.Command("sh", "-c", `exec "$@" >"$0"`, p.log, tool("pebble"), "-config", config, "-dnsserver", dns)
	cmd.Env = append(os.Environ(), "PEBBLE_VA_NOSLEEP=1", "PEBBLE_AUTHZREUSE=0")
	start(t, port, cmd)

	own := x509.NewCertPool()
	own.AppendCertsFromPEM([]byte(read(t, p.caFile)))
	p.client = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: own}, DisableKeepAlives: true}}
	eventually(t, "pebble has a root", func() bool {
		r, err := p.client.Get("https://" + local(port+1) + "/roots/0")
		if err != nil {
			return false
		}
		defer r.Body.Close()

		root, _ := io.ReadAll(r.Body)
		p.roots = x509.NewCertPool()
		return p.roots.AppendCertsFromPEM(root)
	})

	return p
}

// block returns the acme block. With another file than p.caFile, a proxy can't order.
func (p *pebble) block(caFile string) string {
	return fmt.Sprintf("acme {\ndirectory https://%s/dir\nemail admin@example.com\nca_file %s\n}\n",
		local(p.port), caFile)
}

func (p *pebble) expectIssued(want int) {
	p.t.Helper()
	if got := strings.Count(read(p.t, p.log), "Issued certificate serial"); got != want {
		p.t.Errorf("pebble has issued %d certificates, want %d", got, want)
	}
}

// serial returns the serial number of the certificate that a port serves for a name, or "" unless a
// client would accept it.
func (p *pebble) serial(port int, name string) string {
	conn, err := tls.Dial("tcp", local(port), &tls.Config{ServerName: name, RootCAs: p.roots})
	if err != nil {
		return ""
	}
	defer conn.Close()
	return conn.ConnectionState().PeerCertificates[0].SerialNumber.Text(16)
}

func (p *pebble) await(port int, name string) (serial string) {
	p.t.Helper()
	eventually(p.t, fmt.Sprint("port ", port, " serves ", name), func() bool {
		serial = p.serial(port, name)
		return serial != ""
	})
	return serial
}

// loopbackCertificate returns a file with a new certificate for 127.0.0.1, and its key.
func loopbackCertificate(t *testing.T) string {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	template := &x509.Certificate{IPAddresses: []net.IP{{127, 0, 0, 1}}, NotBefore: time.Now(), NotAfter: time.Now().AddDate(0, 0, 1)}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	must(t, err)

	private, err := x509.MarshalPKCS8PrivateKey(key)
	must(t, err)
	path := filepath.Join(t.TempDir(), "loopback.pem")
	must(t, os.WriteFile(path, append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})...), 0o600))

	return path
}

func local(port int) string { return fmt.Sprint("127.0.0.1:", port) }

func read(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	must(t, err)
	return string(text)
}

func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !holds(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("timed out waiting until " + what)
		}
	}
}

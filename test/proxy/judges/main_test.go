// Package judges tests the proxy with other projects' conformance suites. It is a module of its own, so that their
// dependencies stay out of Drover's. Run it with `make test-proxy`, which sets DROVER and builds the tools.
package judges

import (
	"bytes"
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
	"time"
)

// TestMain runs the tests in a network namespace, because the gRPC server listens on all addresses.
func TestMain(m *testing.M) {
	const inside = "DROVER_TEST_APART"
	if os.Getenv(inside) != "" {
		os.Exit(m.Run())
	}

	runtime.LockOSThread() // Pdeathsig goes by the thread
	cmd := exec.Command("sh", append([]string{"-c", `ip link set lo up && exec "$@"`, "sh"}, os.Args...)...)
	cmd.Env = append(os.Environ(), inside+"=1", "NO_PROXY=*")
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL}
	if err := cmd.Run(); err != nil {
		fmt.Fprintln(os.Stderr, "run the tests in a network namespace (needs root):", err)
		os.Exit(1)
	}
}

func tool(name string) string { return filepath.Join(os.Getenv("JUDGES"), name) }

// start runs a server until the test ends, and waits for its port.
func start(t *testing.T, port int, cmd *exec.Cmd) {
	t.Helper()

	var output bytes.Buffer
	cmd.Stdout = &output
	cmd.Stderr = &output
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		if t.Failed() {
			t.Logf("%s:\n%s", cmd, &output)
		}
	})

	for deadline := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		conn, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", port))
		if err == nil {
			conn.Close()
			return
		}

		if time.Now().After(deadline) {
			t.Fatal(err)
		}
	}
}

// startProxy serves plain text on port, and TLS on the next one, from one server.
func startProxy(t *testing.T, port, server int, protocol string) {
	t.Helper()

	folder := t.TempDir()
	config := filepath.Join(folder, "proxy.conf")
	certificate := filepath.Join(folder, "site.pem")
	must(t, os.WriteFile(certificate, selfSigned(t), 0o600))

	must(t, os.WriteFile(config, fmt.Appendf(nil, `drover {
    proxy {
        http_engine %s
    }
    pool web {
        protocol %s
        real_server 127.0.0.1 %d
    }
    site * {
        listen 127.0.0.1:%d plain
        listen 127.0.0.1:%d tls
        certificate %s
        pool web
    }
}
`, engine, protocol, server, port, port+1, certificate), 0o600))

	cmd := exec.Command(os.Getenv("DROVER"), "proxy", "-f", config, "--state", folder)
	cmd.Env = append(os.Environ(), "DROVER_RUN="+folder)
	start(t, port+1, cmd)
}

// engine is the value of http_engine.
var engine = cmp.Or(os.Getenv("DROVER_TEST_ENGINE"), "own")

func selfSigned(t *testing.T) []byte {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	template := &x509.Certificate{DNSNames: []string{"example.com"}, NotBefore: time.Now(), NotAfter: time.Now().AddDate(1, 0, 0)}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	must(t, err)

	private, err := x509.MarshalPKCS8PrivateKey(key)
	must(t, err)
	return append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})...)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

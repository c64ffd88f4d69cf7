package fetch

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/discovery"
)

func TestClient(t *testing.T) {
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("another server got a request") }))
	defer other.Close()

	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/away":
			http.Redirect(w, r, other.URL+"/secret", http.StatusFound)
		case "/moved":
			http.Redirect(w, r, "/", http.StatusFound)
		case "/large":
			_, _ = w.Write(make([]byte, discovery.MaxBytes+1))
		default:
			fmt.Fprint(w, r.Proto, " ", len(r.TLS.PeerCertificates), " ", r.Header.Get("Authorization"))
		}
	}))

	server.EnableHTTP2 = true
	server.TLS = &tls.Config{ClientAuth: tls.RequestClientCert}
	server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	server.StartTLS()
	defer server.Close()

	folder := t.TempDir()
	write := func(name, text string) string {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return filepath.Join(folder, name)
	}

	der, _ := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	key := write("key", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})))
	ca := write("ca", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	secret := write("secret", "one\r\n")

	get := func(c *Client, path, want string) {
		t.Helper()

		body, _, err := c.Get(t.Context(), server.URL+path, nil)
		if err != nil {
			body = []byte(err.Error())
		}
		if !strings.Contains(string(body), want) || strings.Contains(string(body), "/secret") {
			t.Errorf("%s: got %.200q, want %q", path, body, want)
		}
	}

	get(New(discoverconf.HTTPClient{}), "/secret", "unknown authority")
	get(New(discoverconf.HTTPClient{CAFile: ca, ServerName: "example.org"}), "/", "not example.org")
	get(New(discoverconf.HTTPClient{CAFile: key}), "/", "expected a certificate in PEM")
	get(New(discoverconf.HTTPClient{CAFile: ca, CertFile: ca, KeyFile: key, User: "u", PasswordFile: secret}), "/", "HTTP/2.0 1 Basic dTpvbmU=")

	bearer := New(discoverconf.HTTPClient{CAFile: ca, TokenFile: secret})
	get(bearer, "/moved", "HTTP/2.0 0 Bearer one")
	write("secret", "two")
	get(bearer, "/", "Bearer two")
	get(bearer, "/away", "the server redirects to "+other.URL+"/***")
	get(bearer, "/large", "the answer has more than 32 MiB")
}

package convert

import (
	"crypto/x509"
	"encoding/pem"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/proxy/convert/haproxy"
	"github.com/drover-lvs/drover/test/must"
)

// TestExportOfEveryKeyword has HAProxy check the export of the file that uses every keyword.
func TestExportOfEveryKeyword(t *testing.T) {
	server := httptest.NewTLSServer(nil)
	server.Close()
	key, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	must.NoError(t, err)

	folder := t.TempDir()
	anyFile := filepath.Join(folder, "any.pem")
	exported := filepath.Join(folder, "haproxy.cfg")

	must.NoError(t, os.WriteFile(anyFile, slices.Concat(
		pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})), 0o600))
	all, err := os.ReadFile("../../internal/proxy/proxyconf/testdata/all.conf")
	must.NoError(t, err)

	text, _ := haproxy.Export(load(t, string(all)))
	text = regexp.MustCompile(`(crt|file) /\S+`).ReplaceAllString(text, "$1 "+anyFile)
	must.NoError(t, os.WriteFile(exported, []byte(text), 0o600))
	if output, err := exec.Command("haproxy", "-c", "-f", exported).CombinedOutput(); err != nil {
		t.Errorf("%v:\n%s", err, output)
	}
}

func TestExportedLimit(t *testing.T) {
	startServers(t)
	const text = `drover {
		pool app { real_server 127.0.0.1 9001 }
		site * {
			listen 127.0.0.1:8080
			pool app
			path /login { limit 2/h }
		}
	}`

	exported, _ := haproxy.Export(load(t, text))
	start(t, "haproxy", exported)

	var got []int
	for _, r := range [][2]string{{"127.0.0.2", "/login"}, {"127.0.0.2", "/login"}, {"127.0.0.2", "//login/x"}, {"127.0.0.2", "/"}, {"127.0.0.3", "/login"}} {
		got = append(got, send(t, request{From: r[0], Method: "GET", Host: "one.example", URI: r[1]}).Status)
	}

	if diff := cmp.Diff([]int{200, 200, 429, 200, 200}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestExportedGuardsReadAsServersDo(t *testing.T) {
	startServers(t)
	const text = `drover {
		pool app { real_server 127.0.0.1 9001 }
		site * {
			listen 127.0.0.1:8080
			pool app
			query *debug=1* { deny all }
			query ?trace=1 { deny all }
			when_header Cookie x=y { deny all }
			cookie role admin { deny all }
			path /key { cookie key not good { deny all } }
		}
	}`

	var requests []request
	for _, r := range [][2]string{
		{"/?debug=0&x=%zz", "role=guest"},
		{"/?%64ebug=1", "a=b"},
		{"/?%64ebug=1&x=%zz", "a=b"},
		{"/?x=%00&%64ebug=1", "a=b"},
		{"/", "role=%61dmin"},
		{"/", `role="admin"`},
		{"/?a&trace=1", "a=b"},
		{"/?a&trace=10", "a=b"},
		{"/", "a=b, x=y"},
		{"/key", "key=good"},
		{"/key", "key=bad; key=good"},
	} {
		requests = append(requests, request{From: "127.0.0.2", Method: "GET", Host: "one.example", URI: r[0], Header: "Cookie: " + r[1]})
	}

	compareExport(t, text, requests)
}

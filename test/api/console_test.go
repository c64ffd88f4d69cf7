package api_test

import (
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/director"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/system"
)

// A browser on the host trusts the fingerprint that the lab has printed.
type browser struct {
	t      *testing.T
	url    string
	client *http.Client
}

func newBrowser(t *testing.T, c lab.Console) browser {
	jar, _ := cookiejar.New(nil)
	pinned := &tls.Config{InsecureSkipVerify: true, VerifyConnection: func(s tls.ConnectionState) error {
		if got := fmt.Sprintf("%X", sha256.Sum256(s.PeerCertificates[0].Raw)); got != strings.ReplaceAll(c.Fingerprint, ":", "") {
			return fmt.Errorf("the fingerprint is %s", got)
		}
		return nil
	}}

	return browser{t, c.URL, &http.Client{Jar: jar, Timeout: 3 * system.Limit, Transport: &http.Transport{TLSClientConfig: pinned}}}
}

// ask returns the status and the body. The fields are names and values in turn.
func (b browser) ask(route string, fields ...any) string {
	b.t.Helper()

	var body []byte
	for object := (map[string]any{}); len(fields) > 0; fields = fields[2:] {
		object[fields[0].(string)] = fields[1]
		body, _ = json.Marshal(object)
	}

	method, path, _ := strings.Cut(route, " ")
	r, err := http.NewRequest(method, b.url+path, bytes.NewReader(body))
	must.NoError(b.t, err)
	r.Header.Set("Content-Type", "application/json")

	answer, err := b.client.Do(r)
	must.NoError(b.t, err)
	defer answer.Body.Close()

	body, err = io.ReadAll(answer.Body)
	must.NoError(b.t, err)
	return fmt.Sprintf("%s\n%s", answer.Status, body)
}

func (b browser) gets(want, route string, fields ...any) {
	b.t.Helper()
	if got := b.ask(route, fields...); !strings.Contains(got, want) {
		b.t.Errorf("%s: got %.500s, want %q", route, got, want)
	}
}

func (b browser) awaits(want, route string) {
	b.t.Helper()

	system.Eventually(b.t, 3*system.Limit, func() string {
		if got := b.ask(route); !strings.Contains(got, want) {
			return fmt.Sprintf("%s: got %.500s, want %q", route, got, want)
		}
		return ""
	})
}

// TestConsole uses the lab of `drover lab up --console`.
func TestConsole(t *testing.T) {
	t.Parallel()

	const password = "correct horse battery"
	c := system.NewCluster(t, lab.Config{Console: true, Directors: 2, Family: lab.V4})
	consoles := c.Consoles(t.Context())
	admin := newBrowser(t, consoles[0])
	other := newBrowser(t, consoles[1])

	admin.gets("200 OK", "POST /console/setup", "token", consoles[0].Token, "user", "admin", "password", password)
	other.gets("200 OK", "POST /console/setup", "token", consoles[1].Token, "user", "admin", "password", password)
	other.awaits(`"name":"rs3"`, "GET /v1/machines")
	other.awaits("director1", "GET /v1/directors")
	admin.awaits("203.0.113.10", "GET /v1/connections")
	admin.gets("event: update", "GET /v1/stream?limit=2")
	admin.gets("\ndrover_console_login_failures_total 0\n", "GET /metrics")

	user := newBrowser(t, consoles[0])
	refusal := "401 Unauthorized"
	for role := range control.Administrator {
		if role > 0 {
			admin.gets("200 OK", "POST /console/users", "name", role, "role", role, "password", password)
			user.gets("200 OK", "POST /console/login", "user", role, "password", password)
			refusal = "403 Forbidden"
		}

		for _, route := range director.Routes() {
			if route.Role() > role {
				user.gets(refusal, route.Pattern)
			}
		}
	}

	user.gets("200 OK", "POST /v1/drain", "service", "192.0.2.100:80", "server", "192.0.2.13:80", "reason", "new kernel")
	admin.awaits(`"user":"operate","from":"127.0.0.1","via":"uid 65530","role":"operate","reason":"new kernel"`, "GET /v1/audit")

	var file struct {
		Text    string
		Version int
	}

	must.NoError(t, json.Unmarshal([]byte(strings.TrimPrefix(admin.ask("GET /v1/config/text"), "200 OK")), &file))
	admin.gets("403 Forbidden", "POST /v1/config/apply", "version", file.Version, "text", strings.Replace(file.Text, "weight 3", "notify_up /bin/true", 1))
	admin.gets("200 OK", "POST /v1/config/apply", "version", file.Version, "text", strings.Replace(file.Text, "weight 3", "weight 4", 1))

	must.NoError(t, c.StopServer(t.Context(), "director1"))
	admin.gets("director_down", "GET /v1/verdict")
	other.awaits("director1", "GET /v1/verdict")
	must.NoError(t, c.StartServer(t.Context(), "director1"))
	admin.awaits("200 OK", "GET /v1/verdict")
}

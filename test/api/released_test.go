package api_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/net/trust"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/release"
	"github.com/drover-lvs/drover/test/system"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowRollingUpgrade: on a site of 0.2.0, one director and its console get this version. They
// open the users, tokens, certificate, audit and history that the release has stored, and work
// beside its other director and its agents, with keys that it has made.
func TestSlowRollingUpgrade(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	const password = "correct horse battery"
	c := system.NewCluster(t, lab.Config{Console: true, Directors: 2, Family: lab.V4, Program: release.Program(t, release.V020)})
	consoles := c.Consoles(t.Context())
	admin := newBrowser(t, consoles[0])
	old := newBrowser(t, consoles[1])

	admin.gets("200 OK", "POST /console/setup", "token", consoles[0].Token, "user", "admin", "password", password)
	old.gets("200 OK", "POST /console/setup", "token", consoles[1].Token, "user", "admin", "password", password)
	admin.gets("200 OK", "POST /console/users", "name", "clerk", "role", "read", "password", password)

	token := answer[struct{ Secret string }](admin, "POST /console/tokens", "name", "prometheus", "role", "read", "days", 30).Secret
	key := answer[struct{ Key string }](admin, "POST /console/totp/key").Key
	code := func(at time.Time) string {
		code, err := totp.GenerateCode(key, at)
		must.NoError(t, err)
		return code
	}

	recovery := answer[[]string](admin, "POST /console/totp/on", "password", password, "code", code(time.Now()))
	file := answer[struct {
		Text    string
		Version int
	}](admin, "GET /v1/config/text")

	admin.gets("200 OK", "POST /v1/config/apply", "version", file.Version, "text", strings.Replace(file.Text, "weight 3", "weight 4", 1), "reason", "more memory")
	stored := map[string][]json.RawMessage{"GET /v1/audit": nil, "GET /console/audit": nil, "GET /console/tokens": nil, "GET /v1/config/history": nil}
	for route := range stored {
		stored[route] = entries(admin, route)
	}

	first := admin.ask(fmt.Sprint("GET /v1/config/text?version=", file.Version))

	must.NoError(t, c.Upgrade(t.Context(), "director1", system.Program()))
	system.Eventually(t, 3*system.Limit, func() string { return c.Consoles(t.Context())[0].Error })

	admin = newBrowser(t, consoles[0]) // with the old fingerprint
	admin.gets("code_needed", "POST /console/login", "user", "admin", "password", password)
	admin.gets("200 OK", "POST /console/login", "user", "admin", "password", password, "code", code(time.Now().Add(30*time.Second)))
	newBrowser(t, consoles[0]).gets("200 OK", "POST /console/login", "user", "admin", "password", password, "code", recovery[0])

	clerk := newBrowser(t, consoles[0])
	clerk.gets("200 OK", "POST /console/login", "user", "clerk", "password", password)
	clerk.gets("403 Forbidden", "GET /console/users")

	for route, all := range stored {
		for _, entry := range all {
			admin.gets(string(entry), route)
		}
	}

	admin.gets(first, fmt.Sprint("GET /v1/config/text?version=", file.Version))
	script := newBrowser(t, consoles[0])
	script.client.Transport = bearer{token, script.client.Transport}
	script.gets("200 OK", "GET /v1/status")

	sideBySide(c, admin, old)
	askOldAgent(t, c, regexp.MustCompile(`key_file (\S+director\.key)`).FindStringSubmatch(file.Text)[1])
}

// sideBySide checks VRRP, connection sync and the polls between this version, on director1, and the release.
func sideBySide(c *system.Cluster, current, old browser) {
	both := map[string]browser{"director1": current, "director2": old}
	for self, b := range both {
		for other := range both {
			if other != self {
				b.awaits(`"router_id":"`+other+`"`, "GET /v1/directors")
			}
		}

		b.awaits(`"name":"rs3"`, "GET /v1/machines")
		b.awaits("203.0.113.10", "GET /v1/connections")
	}

	current.awaits(`"state":"MASTER"`, "GET /v1/vrrp")
	old.awaits(`"state":"BACKUP"`, "GET /v1/vrrp")
	current.gets("200 OK", "POST /v1/drain", "service", "192.0.2.100:80", "server", "192.0.2.13:80", "reason", "from the new one")
	old.awaits("from the new one", "GET /v1/overrides")
	old.gets("200 OK", "POST /v1/drain", "service", "192.0.2.100:80", "server", "192.0.2.12:80", "reason", "from the old one")
	current.awaits("from the old one", "GET /v1/overrides")
	current.gets("200 OK", "POST /v1/failover", "instance", "VI_4")
	old.awaits(`"state":"MASTER"`, "GET /v1/vrrp")

	system.Eventually(current.t, system.Limit, func() string {
		if _, err := c.Ask(lab.V4); err != nil {
			return err.Error()
		}
		return ""
	})
}

// askOldAgent sends an agent of the release a poll with the fields that it does not know.
func askOldAgent(t *testing.T, c *system.Cluster, keyFile string) {
	key, err := trust.ReadKey(keyFile, trust.Director)
	must.NoError(t, err)
	settings, err := key.TLS(trust.Agent)
	must.NoError(t, err)

	dial := func(_ context.Context, network, address string) (conn net.Conn, err error) {
		err = c.Do("director1", func() error {
			conn, err = net.Dial(network, address)
			return err
		})
		return tls.Client(conn, settings), err
	}

	client := http.Client{Timeout: system.Limit, Transport: &http.Transport{DialTLSContext: dial, DisableKeepAlives: true}}
	question, err := json.Marshal(wire.Question{Director: "lvs3", Unused: wire.Unused{{Server: "db2", Reason: "it is disabled"}}})
	must.NoError(t, err)

	response, err := client.Post("https://192.0.2.11:8850"+wire.ReportPath, "application/json", bytes.NewReader(question))
	must.NoError(t, err)
	defer response.Body.Close()

	var r wire.Report
	if err := json.NewDecoder(response.Body).Decode(&r); err != nil || r.Name != "rs1" {
		t.Errorf("got %s and the report of %q (%v), want that of rs1", response.Status, r.Name, err)
	}
}

// answer decodes the answer to a request that must succeed.
func answer[Out any](b browser, route string, fields ...any) (out Out) {
	b.t.Helper()
	got := b.ask(route, fields...)
	if body, ok := strings.CutPrefix(got, "200 OK"); !ok || json.Unmarshal([]byte(body), &out) != nil {
		b.t.Fatalf("%s: got %.500s", route, got)
	}
	return out
}

// entries returns the list that a route answers with, or the list in its object. It must not be empty.
func entries(b browser, route string) (list []json.RawMessage) {
	b.t.Helper()

	raw := answer[json.RawMessage](b, route)
	var object map[string]json.RawMessage
	if json.Unmarshal(raw, &object) == nil {
		for _, field := range object {
			if field[0] == '[' {
				raw = field
			}
		}
	}

	if err := json.Unmarshal(raw, &list); err != nil || len(list) == 0 {
		b.t.Fatalf("%s: got %.500s, want a list", route, raw)
	}

	return list
}

type bearer struct {
	token string
	next  http.RoundTripper
}

func (b bearer) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("Authorization", "Bearer "+b.token)
	return b.next.RoundTrip(r)
}

//go:build fleet

// Package logins_test logs in to real consoles against slapd and MIT's KDC.
package logins_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"github.com/drover-lvs/drover/test/fleet/harness"
	"github.com/drover-lvs/drover/test/fleet/logins/company"
	"github.com/drover-lvs/drover/test/must"
)

const password = company.Password

func TestMain(m *testing.M) { harness.Main(m) }

func TestLogins(t *testing.T) {
	c := company.New(t, harness.Program)
	serveDirector(t, c)

	for name, test := range map[string]func(*testing.T, *company.Company){
		"passwords": testPasswords, "local users": testLocalUsers, "identity": testIdentity, "lockout": testLockout, "leaving": testLeaving,
		"frozen": testFrozen, "outage": testOutage, "check-login": testCheckLogin, "tickets": testTickets, "default times": testDefaultTimes,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, c)
		})
	}
}

// serveDirector stands in for the director. It answers with the caller that its audit trail would name.
func serveDirector(t *testing.T, c *company.Company) {
	l, err := net.Listen("unix", c.File("director.sock"))
	must.NoError(t, err)
	must.NoError(t, os.Chmod(c.File("director.sock"), 0o666))

	server := &http.Server{ReadHeaderTimeout: harness.Timeout, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintln(w, "#", r.Header.Get("Drover-User"), r.Header.Get("Drover-Role"))
	})}
	go func() { _ = server.Serve(l) }()
	t.Cleanup(func() { server.Close() })
}

// A site is a console with a local administrator, who is logged in.
type site struct {
	*company.Console
	t       *testing.T
	company *company.Company
	admin   *browser
	clients atomic.Int32
}

const localPassword = "known to this console only"

func newSite(t *testing.T, c *company.Company, servers []string, lines ...string) *site {
	s := &site{Console: c.NewConsole(t, c.Settings(servers, lines...)), t: t, company: c}
	var setup struct{ Token string }
	out, _ := s.Shell("setup", "--json")
	must.NoError(t, json.Unmarshal([]byte(out), &setup))
	s.browser().logIn("wrong_login", "ann", password) // a local administrator comes first
	s.admin = s.browser().want("200", "POST /console/setup", "token", setup.Token, "user", "admin", "password", localPassword)

	return s
}

// A browser has its own cookies and address.
type browser struct {
	*http.Client
	site          *site
	authorization string
}

func (s *site) browser() *browser {
	jar, _ := cookiejar.New(nil)
	from := &net.TCPAddr{IP: net.IPv4(127, 0, 1, byte(s.clients.Add(1)))}

	return &browser{site: s, Client: &http.Client{Jar: jar, Timeout: harness.Timeout, Transport: &http.Transport{
		DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			return s.company.Dial(ctx, from, address)
		},
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true,
	}}}
}

// call sends pairs of keys and values as JSON. It returns the status, a blank and the body.
func (b *browser) call(route string, pairs ...any) string {
	fields := map[string]any{}
	for i := 0; i < len(pairs); i += 2 {
		fields[pairs[i].(string)] = pairs[i+1]
	}

	body, _ := json.Marshal(fields)
	method, path, _ := strings.Cut(route, " ")
	if method == http.MethodGet {
		body = nil
	}

	r, _ := http.NewRequest(method, "https://"+b.site.Address()+path, bytes.NewReader(body))
	r.Header = http.Header{"Content-Type": {"application/json"}, "Authorization": {b.authorization}}

	response, err := b.Do(r)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()

	text, _ := io.ReadAll(response.Body)
	return fmt.Sprintf("%d %s", response.StatusCode, text)
}

// lacks returns a complaint unless got has want. A number must be the status.
func lacks(got, want string) string {
	if len(want) == 3 && strings.HasPrefix(got, want) || len(want) != 3 && strings.Contains(got, want) {
		return ""
	}
	return fmt.Sprintf("expected %q in: %s", want, got)
}

func has(t *testing.T, got string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if complaint := lacks(got, want); complaint != "" {
			t.Fatal(complaint)
		}
	}
}

func (b *browser) want(want, route string, pairs ...any) *browser {
	b.site.t.Helper()
	has(b.site.t, b.call(route, pairs...)+fmt.Sprintf("(for %s %.20q)", route, pairs), want)
	return b
}

func (b *browser) await(want, route string) {
	b.site.t.Helper()
	harness.Eventually(b.site.t, func() string { return lacks(b.call(route), want) })
}

func (b *browser) logIn(want, user, password string) *browser {
	b.site.t.Helper()
	return b.want(want, "POST /console/login", "user", user, "password", password)
}

func (b *browser) is(want string) *browser {
	b.site.t.Helper()
	return b.want(want, "GET /v1/whoami")
}

func answer[T any](b *browser, route string, pairs ...any) (out T) {
	b.site.t.Helper()
	got := b.call(route, pairs...)
	has(b.site.t, got, "200")
	must.NoError(b.site.t, json.Unmarshal([]byte(got[4:]), &out))
	return out
}

// program creates a token, and returns a client that sends it.
func (b *browser) program(name, role string) *browser {
	p := b.site.browser()
	p.authorization = "Bearer " + answer[struct{ Secret string }](b, "POST /console/tokens", "name", name, "role", role, "days", 1).Secret
	return p.is("token:" + name)
}

// enrol turns two-factor login on, and returns the recovery codes.
func (b *browser) enrol() []string {
	code, err := totp.GenerateCode(answer[struct{ Key string }](b, "POST /console/totp/key").Key, time.Now().Add(30*time.Second))
	must.NoError(b.site.t, err)
	b.want("wrong_password", "POST /console/totp/on", "password", "", "code", code)
	return answer[[]string](b, "POST /console/totp/on", "password", password, "code", code)
}

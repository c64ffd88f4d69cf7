package console

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/must"
)

func TestSetup(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	const route = "POST /console/setup"
	b := s.browser().logIn("wrong_login", "admin", "admin").logIn("wrong_login", "", "")
	b.want("wrong_token", route, Setup{"", "admin", password})
	first := s.setupInfo().Token
	equal(t, "the log has the token", true, strings.Contains(s.text("log"), first))
	s.pass(time.Hour)
	b.want("wrong_token", route, Setup{first, "admin", password})

	info, err := NewShell(s.folder).Setup(t.Context())
	must.NoError(t, err)
	b.want("invalid", route, Setup{info.Token, "admin", "too short"})
	b.want("bad_name", route, Setup{info.Token, "<b>", password})
	b.want("ok", route, Setup{strings.ToUpper(info.Token) + " ", "admin", password}).reads("ok")
	s.browser().want("already_set_up", route, Setup{info.Token, "second", password})
	s.browser().want("already_set_up", route, Setup{"", "second", password})
}

func TestLimitOfAnAddress(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	admin := s.admin()

	guesser := s.browser()
	for i := range 10 {
		guesser.logIn("wrong_login", fmt.Sprint("user", i), password)
	}

	guesser.logIn("too_many_tries", "admin", password)
	equal(t, "Retry-After", "60", guesser.last.Header.Get("Retry-After"))
	equal(t, "failures", 11, s.failures.Load())
	admin.Transport = guesser.Transport // behind the same NAT
	admin.logIn("ok", "admin", password)
	s.pass(time.Minute)
	guesser.logIn("ok", "admin", password)
	equal(t, "an IPv6 host's source", "2001:db8::/64", source(netip.MustParseAddr("2001:db8::1:2:3:4")))
}

func TestLimitOfAnAccount(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	s.admin()

	for _, name := range []string{"admin", "nobody"} { // the limit does not tell who exists
		for range 10 {
			s.browser().logIn("wrong_login", name, "guess").logIn("wrong_login", name, "guess")
		}
		s.browser().logIn("wrong_login", name, "guess").logIn("too_many_tries", name, "guess")
	}

	s.browser().logIn("ok", "admin", password)
}

func TestFloodLocksNobodyOut(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	admin := s.admin()
	viewer := admin.add("viewer", control.Reader)

	for range laneLength {
		s.strangers.waiting <- struct{}{}
	}

	s.browser().logIn("busy", "admin", password).logIn("busy", "nobody", password)
	viewer.logIn("busy", "admin", password) // that browser is known for another user
	admin.logIn("ok", "admin", password)

	for range 10 { // a known browser has a limit too
		admin.logIn("wrong_login", "admin", "guess")
	}

	admin.logIn("too_many_tries", "admin", password)

	fresh, err := NewShell(s.folder).Reset(t.Context(), Reset{User: "admin"})
	must.NoError(t, err)
	admin.reads("unauthorized")
	s.browser().logIn("ok", "admin", fresh)
}

// enroll turns two-factor login on, and returns the app and the recovery codes.
func (b *browser) enroll() (app func(off time.Duration) string, recovery []string) {
	key := get[TOTPKey](b, "POST /console/totp/key", nil).Key
	app = func(off time.Duration) string {
		code, err := totp.GenerateCode(key, b.site.now().Add(off))
		must.NoError(b.site.t, err)
		return code
	}

	b.want("wrong_code", "POST /console/totp/on", TOTPOn{password, "1"})
	b.want("wrong_password", "POST /console/totp/on", TOTPOn{"guess", app(0)})
	return app, get[[]string](b, "POST /console/totp/on", TOTPOn{password, app(0)})
}

func TestTOTP(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	admin := s.admin()
	other := s.browser().logIn("ok", "admin", password)
	app, recovery := admin.enroll()

	other.logIn("wrong_login", "admin", "guess").logIn("code_needed", "admin", password).reads("unauthorized")
	try := func(want, code string) {
		t.Helper()
		s.browser().want(want, "POST /console/login", Login{"admin", password, code})
	}

	try("wrong_code", app(0)) // used to turn it on
	s.pass(time.Hour)
	try("wrong_code", app(-time.Minute))
	try("wrong_code", app(time.Minute))
	try("ok", app(-30*time.Second))
	try("ok", app(0))
	try("wrong_code", app(0))
	try("ok", recovery[0])
	try("wrong_code", recovery[0])
	try("wrong_code", "guess")
	try("too_many_tries", app(30*time.Second))
	try("ok", recovery[1])

	fresh, err := NewShell(s.folder).Reset(t.Context(), Reset{User: "admin"}) // lifts the limit
	must.NoError(t, err)
	other.want("ok", "POST /console/login", Login{"admin", fresh, app(30 * time.Second)})
	other.want("wrong_password", "POST /console/totp/off", TOTPOff{password}).logIn("code_needed", "admin", fresh)
	other.want("ok", "POST /console/totp/off", TOTPOff{fresh}).logIn("ok", "admin", fresh)
}

func TestLostPhone(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	s.admin().enroll()
	shell := NewShell(s.folder)
	_, err := shell.Reset(t.Context(), Reset{User: "adm"})
	equal(t, "error", `there is no user "adm": the users are admin`, fmt.Sprint(err))

	fresh, err := shell.Reset(t.Context(), Reset{User: "admin"})
	must.NoError(t, err)
	s.browser().logIn("wrong_login", "admin", password).logIn("code_needed", "admin", fresh)
	fresh, err = shell.Reset(t.Context(), Reset{User: "admin", TOTP: true})
	must.NoError(t, err)
	s.browser().logIn("ok", "admin", fresh).want("not_found", resetRoute, Reset{User: "admin"})
}

package console

import (
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/must"
)

func TestSessionCookie(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	admin := s.admin()
	copied := s.browser()
	cookie, attributes, _ := strings.Cut(admin.last.Header.Get("Set-Cookie"), "; ")
	equal(t, "cookie", "__Host- Path=/; HttpOnly; Secure; SameSite=Strict", cookie[:7]+" "+attributes)
	copied.header = http.Header{"Cookie": {cookie}}
	copied.reads("ok")
	admin.logIn("ok", "admin", password)
	copied.reads("unauthorized")
	copied.header.Set("Cookie", sessionCookie+"="+get[[]Session](admin, "GET /console/sessions", nil)[0].ID)
	copied.reads("unauthorized")
}

func TestSessionExpires(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	admin := s.admin()
	idle := admin.add("idle", control.Operator)
	wall := admin.add("wall", control.Reader)
	for minutes := 20; minutes < 12*60; minutes += 20 {
		s.pass(20 * time.Minute)
		admin.want("ok", "POST /console/touch", nil)
		wall.reads("ok")
		equal(t, "the idle user is in", minutes < 30, idle.call("GET /v1/whoami", nil) == "ok")
	}

	s.pass(20 * time.Minute)
	admin.reads("unauthorized")
	wall.reads("unauthorized")
}

func TestSessionsOfOthers(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	admin := s.admin()
	id := get[[]Session](admin, "GET /console/sessions", nil)[0].ID
	first := admin.add("ops", control.Operator)
	second := s.browser().logIn("ok", "ops", password)
	equal(t, "the operator's list", 2, len(get[[]Session](first, "GET /console/sessions", nil)))
	equal(t, "the administrator's list", 3, len(get[[]Session](admin, "GET /console/sessions", nil)))
	first.want("not_found", "DELETE /console/sessions?id="+id, nil).want("ok", "DELETE /console/sessions/others", nil).reads("ok")
	second.reads("unauthorized")
	admin.reads("ok")

	second.logIn("ok", "ops", password).want("wrong_password", "PUT /console/password", PasswordChange{"guess", "a new password"})
	second.want("ok", "PUT /console/password", PasswordChange{password, "a new password"}).reads("ok")
	first.reads("unauthorized")
}

func TestStreamEndsWithItsSession(t *testing.T) {
	t.Parallel()

	for name, end := range map[string]func(admin, user *browser){
		"logout":  func(_, user *browser) { user.want("ok", "POST /console/logout", nil) },
		"idle":    func(admin, _ *browser) { admin.site.pass(30 * time.Minute) },
		"removed": func(admin, _ *browser) { admin.want("ok", "DELETE /console/users?name=ops", nil) },
		"demoted": func(admin, _ *browser) { admin.want("ok", "PUT /console/users", object{"name": "ops", "role": "read"}) },
		"ended": func(admin, user *browser) {
			admin.want("ok", "DELETE /console/sessions?id="+get[[]Session](user, "GET /console/sessions", nil)[0].ID, nil)
		},
	} {
		t.Run(name, func(t *testing.T) {
			admin := newSite(t).admin()
			user := admin.add("ops", control.Operator)
			stream := user.open("GET /v1/stream", nil)
			defer stream.Close()

			_, err := io.CopyN(io.Discard, stream, 3000)
			must.NoError(t, err)
			end(admin, user)
			if _, err := io.Copy(io.Discard, stream); os.IsTimeout(err) {
				t.Error("the stream goes on")
			}
		})
	}
}

func TestTwoConsolesOnOneHost(t *testing.T) {
	t.Parallel()

	first := newSite(t).admin()
	other := newSite(t)
	second := other.browser()
	second.Jar = first.Jar
	second.want("ok", "POST /console/setup", Setup{other.setupInfo().Token, "admin", password}).reads("ok")
	first.reads("ok")

	script := other.browser() // knows only the name without a suffix
	script.header.Set("Cookie", "__Host-drover-session="+second.logIn("ok", "admin", password).last.Cookies()[0].Value)
	script.reads("ok")
	first.want("ok", "POST /console/logout", nil).reads("unauthorized")
	second.reads("ok")
}

func TestSessionsOutliveTheConsole(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	admin := s.admin()
	wall := admin.add("wall", control.Reader)
	gone := s.browser()
	reset := admin.add("reset", control.Reader)
	idle := admin.add("idle", control.Operator)
	secret := gone.logIn("ok", "wall", password).last.Cookies()[0].Value
	equal(t, "the cookie is stored", false, strings.Contains(s.text("sessions.json"), secret))
	gone.want("ok", "POST /console/logout", nil)
	gone.header.Set("Cookie", sessionCookie+"="+secret)
	equal(t, "the ended session is stored", false, strings.Contains(s.text("sessions.json"), digest(secret)))
	s.pass(20 * time.Minute)
	wall.reads("ok")
	reset.reads("ok")
	admin.want("ok", "PUT /console/users", UserChange{"reset", control.Reader, "another long password", false})
	s.stop()
	s.start()
	s.pass(20 * time.Minute)
	wall.reads("ok")

	for _, b := range []*browser{gone, reset, idle} {
		b.reads("unauthorized")
	}

	info, err := os.Stat(s.file("sessions.json"))
	must.NoError(t, err)
	equal(t, "mode", 0o600, info.Mode())

	s.stop()
	must.NoError(t, os.WriteFile(s.file("sessions.json"), []byte("{"), 0o600))
	s.start()
	wall.reads("unauthorized")
}

func TestSessionFromTheFuture(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	admin := s.admin()
	s.stop()
	s.pass(-24 * time.Hour)
	s.start()
	admin.reads("unauthorized")
}

func TestOneSessionTooManyEndsTheIdlest(t *testing.T) {
	t.Parallel()

	s := newStillSite(t)
	admin := s.admin()
	s.pass(time.Second)

	oldest := admin.add("wall", control.Reader)
	idlest := s.browser()
	script := s.browser()

	s.pass(time.Second)
	idlest.logIn("ok", "wall", password)
	s.pass(time.Second)
	oldest.reads("ok")
	script.Jar = nil

	for range 19 {
		script.logIn("ok", "wall", password)
	}

	idlest.reads("unauthorized")
	admin.reads("ok")

	var current []bool
	for _, session := range get[[]Session](oldest, "GET /console/sessions", nil) {
		current = append(current, session.Current)
	}

	equal(t, "which session is the caller's", []bool{0: true, 19: false}, current)
}

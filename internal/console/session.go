package console

import (
	"crypto/rand"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"
)

const (
	sessionIdle     = 30 * time.Minute
	sessionLife     = 12 * time.Hour
	deviceLife      = 365 * 24 * time.Hour
	sessionsPerUser = 20
)

// A Session is one login in one browser.
type Session struct {
	ID      string    `json:"id"` // not the cookie, but its digest
	User    string    `json:"user"`
	From    string    `json:"from"`
	Agent   string    `json:"user_agent"`
	Started time.Time `json:"started"`
	Active  time.Time `json:"active"`
	Current bool      `json:"current"` // the caller's own
}

type session struct {
	Session
	password string // the passwordMark at the login; the session ends when the user's differs
	previous Use
	totpKey  string // offered, but not confirmed yet
}

func (c *Console) alive(s *session) bool {
	if isMember(s.User) && c.confirmedRole(c.store.read().memberID(s.User)) == 0 {
		return false
	}

	now := c.now()

	// After the clock was set back, a stored session can be active in the future. It must not last until then.
	return now.Sub(s.Active).Abs() < sessionIdle &&
		now.Sub(s.Started) < sessionLife &&
		passwordMark(c.store.user(s.User).Password) == s.password
}

// startSession creates a login session for the user and sets the browser's cookies. It ends the
// browser's previous session, so that a session cookie from before the login is no longer valid.
func (c *Console) startSession(v *visit, user string, password passwordHash, previous Use) {
	secret := rand.Text()
	now := c.now()
	old := v.sessionID()
	c.sessions.end(func(s *session) bool { return s.ID == old })

	c.sessions.add(&session{password: passwordMark(password), previous: previous, Session: Session{
		ID:      digest(secret),
		User:    user,
		From:    v.from.String(),
		Agent:   fmt.Sprintf("%.200s", v.r.UserAgent()),
		Started: now,
		Active:  now,
	}})

	v.setCookie(sessionCookie, secret, 0)
	v.setCookie(deviceCookie, signDevice(rand.Text(), password), deviceLife)
}

// sessions holds the login sessions of all browsers.
type sessions struct {
	mu   sync.Mutex // protects byID and its sessions
	byID map[string]*session
	file sessionFile
}

// add stores a login session. If the user already has the most sessions allowed (sessionsPerUser),
// it ends the one that has been idle longest.
func (t *sessions) add(s *session) {
	defer t.save()

	t.mu.Lock()
	defer t.mu.Unlock()

	own := slices.DeleteFunc(slices.Collect(maps.Values(t.byID)), func(o *session) bool { return o.User != s.User })
	if len(own) >= sessionsPerUser {
		delete(t.byID, slices.MinFunc(own, func(a, b *session) int { return a.Active.Compare(b.Active) }).ID)
	}

	t.byID[s.ID] = s
}

// with calls the function use on the session with this id, if there is one. It holds t.mu during the call.
func (t *sessions) with(id string, use func(*session)) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if s, ok := t.byID[id]; ok {
		use(s)
	}
}

// list returns the sessions that match, oldest first.
func (t *sessions) list(match func(*session) bool) (found []Session) {
	t.mu.Lock()
	defer t.mu.Unlock()

	for _, s := range t.byID {
		if match(s) {
			found = append(found, s.Session)
		}
	}

	slices.SortFunc(found, func(a, b Session) int { return a.Started.Compare(b.Started) })
	return found
}

// end deletes the sessions that match. When it returns, a restart can't bring them back.
func (t *sessions) end(match func(*session) bool) {
	t.mu.Lock()
	before := len(t.byID)
	maps.DeleteFunc(t.byID, func(_ string, s *session) bool { return match(s) })

	ended := len(t.byID) < before
	t.mu.Unlock()

	if ended {
		t.save()
	}
}

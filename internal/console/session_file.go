package console

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

const (
	sessionsFormat = 1
	// activitySaved is how often the sessions' times of last activity are saved.
	activitySaved = time.Minute
)

// storedSessions is the file sessions.json. It has no secret: a session's ID is the digest of its cookie.
type storedSessions struct {
	Format   int             `json:"format"`
	Sessions []storedSession `json:"sessions"`
}

type storedSession struct {
	Session
	Password string `json:"password_mark"`
	Previous Use    `json:"previous_login,omitzero"`
}

// passwordMark returns a text that changes with a user's password. It comes from the random salt alone, so it does not
// help to guess the password.
func passwordMark(h passwordHash) string { return digest(h.Salt) }

// A sessionFile keeps the sessions across restarts of the console.
type sessionFile struct {
	path string
	log  *slog.Logger

	mu    sync.Mutex // one save at a time
	saved []byte
}

// load reads the sessions of the previous console. A file that can't be used costs only a login.
func (t *sessions) load(path string, log *slog.Logger) {
	t.file.path = path
	t.file.log = log
	t.byID = map[string]*session{}

	var stored storedSessions
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	if err == nil {
		err = json.Unmarshal(text, &stored)
	}
	if err != nil || stored.Format != sessionsFormat {
		log.Warn("can't use the stored sessions: users must log in again",
			"file", path, "format", stored.Format, "error", err)
		return
	}

	for _, s := range stored.Sessions {
		t.byID[s.ID] = &session{Session: s.Session, password: s.Password, previous: s.Previous}
	}
}

// save writes the sessions if they have changed. If that fails, it deletes the file, which may list a session that has
// ended.
func (t *sessions) save() {
	f := &t.file

	f.mu.Lock()
	defer f.mu.Unlock()

	text, err := json.Marshal(t.stored())
	if bytes.Equal(text, f.saved) {
		return
	}
	if err == nil {
		err = atomicfile.Write(f.path, text, 0o600)
	}

	f.saved = text
	if err != nil {
		f.log.Warn("can't save the sessions: after a restart, users must log in again",
			"error", errors.Join(err, os.Remove(f.path)))
	}
}

func (t *sessions) stored() storedSessions {
	t.mu.Lock()
	defer t.mu.Unlock()

	out := storedSessions{Format: sessionsFormat}
	for _, s := range t.byID {
		out.Sessions = append(out.Sessions, storedSession{s.Session, s.password, s.previous})
	}

	slices.SortFunc(out.Sessions, func(a, b storedSession) int { return strings.Compare(a.ID, b.ID) })
	return out
}

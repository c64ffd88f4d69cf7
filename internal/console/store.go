package console

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

const accountsFormat = 1

// accounts is the file accounts.json.
type accounts struct {
	Format int                `json:"format"`
	Users  map[string]account `json:"users"`  // by name
	Tokens map[string]Token   `json:"tokens"` // by the digest of the secret
	Shared sharing            `json:"shared,omitzero"`

	// These are by the directory's ID of a user. Consoles share the second factors, but each looks roles up itself.
	Members map[string]member       `json:"directory_users,omitempty"`
	Factors map[string]secondFactor `json:"directory_totp,omitempty"`

	left map[string]time.Time // by ID: when a lookup last found no role; only logins under way need it, so it is not stored
}

// clone returns a copy that can be changed. None of its maps is nil.
func (a *accounts) clone() *accounts {
	return &accounts{accountsFormat, cloneMap(a.Users), cloneMap(a.Tokens), a.Shared, cloneMap(a.Members), cloneMap(a.Factors), cloneMap(a.left)}
}

func cloneMap[V any](m map[string]V) map[string]V {
	return maps.Collect(maps.All(m))
}

type account struct {
	Role      control.Role `json:"role"`
	Password  passwordHash `json:"argon2id"`
	TOTP      secondFactor `json:"totp,omitzero"`
	LastLogin Use          `json:"last_login,omitzero"`

	rescue string // the digest of a password from the shell, until its first login
}

// A Use is when and from where somebody logged in or used a token.
type Use struct {
	Time time.Time `json:"time"`
	From string    `json:"from"`
}

// digest returns the SHA-256 of a random secret, in hex. A fast hash is enough: unlike a password, the secret has too
// many bits to be guessed.
func digest(secret string) string {
	sum := sha256.Sum256([]byte(secret))
	return hex.EncodeToString(sum[:])
}

// A store keeps the accounts. Readers get a snapshot that never changes.
type store struct {
	path    string
	mu      sync.Mutex // one change at a time
	current atomic.Pointer[accounts]
}

// openStore loads the accounts file, or starts empty if it does not exist. A damaged file is an
// error, because a console without accounts would offer to create the first administrator again.
func openStore(path string) (*store, error) {
	var a accounts
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		a = accounts{Format: accountsFormat, Users: map[string]account{}, Tokens: map[string]Token{}}
	} else if err != nil {
		return nil, err
	} else {
		err := json.Unmarshal(text, &a)
		if a.Format > accountsFormat {
			return nil, fmt.Errorf("%s is from a newer Drover: upgrade again, or move the file away", path)
		} else if err != nil || a.Format < 1 || len(a.Users) == 0 || a.Tokens == nil {
			return nil, fmt.Errorf("%s is damaged: restore it, or move it away to set the console up again", path)
		}
	}

	s := &store{path: path}
	s.current.Store(&a)
	return s, nil
}

func (s *store) read() *accounts { return s.current.Load() }

// user returns the account with the given name, or the zero account if there is none.
func (s *store) user(name string) account { return s.read().user(name) }

func (s *store) empty() bool { return len(s.read().Users) == 0 }

// update applies a change and saves it. If either fails, nothing changes.
func (s *store) update(change func(*accounts) error) error {
	return s.swap(func(a *accounts) error {
		if err := change(a); err != nil {
			return err
		}
		return s.save(a)
	})
}

// note applies a change to the accounts and tries to save it. Unlike update, it keeps the change in
// memory even if it can't be saved. It records logins and token use, where a full disk must not
// lock users out.
func (s *store) note(change func(*accounts) error) error {
	return s.swap(func(a *accounts) error {
		err := change(a)
		if err == nil {
			_ = s.save(a) // the next change saves it too
		}
		return err
	})
}

func (s *store) swap(change func(*accounts) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	next := s.read().clone()
	if err := change(next); err != nil {
		return err
	}

	s.current.Store(next)
	return nil
}

func (s *store) save(a *accounts) error {
	text, err := json.MarshalIndent(a, "", "  ")
	if err == nil {
		err = atomicfile.Write(s.path, append(text, '\n'), 0o600) // the console's unit forbids the chown of Update
	}
	if err != nil {
		return fmt.Errorf("save the accounts: %w", err)
	}

	return nil
}

// editUser returns a function for store.update that applies change to the named account.
func editUser(name string, change func(*account) error) func(*accounts) error {
	return func(a *accounts) error {
		if id := a.memberID(name); id != "" {
			return a.editMember(id, change)
		}

		u, ok := a.Users[name]
		if !ok {
			return noUser(name)
		}

		err := change(&u)
		a.Users[name] = u
		return err
	}
}

func noUser(name string) error { return control.NotFound("name", "there is no user %.64q", name) }

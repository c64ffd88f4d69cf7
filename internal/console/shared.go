package console

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
)

const (
	sharedFormat  = 1
	keptChanges   = 100
	sharedTimeout = 20 * time.Second
)

// sharedAccounts is the cluster's document with the users and tokens of all consoles that share them.
type sharedAccounts struct {
	Format  int                     `json:"format"`
	ID      string                  `json:"id"` // random, so that a console never mistakes another cluster's accounts for its own
	Users   map[string]account      `json:"users"`
	Tokens  map[string]Token        `json:"tokens"`
	Factors map[string]secondFactor `json:"directory_totp,omitempty"`
	Log     []sharedChange          `json:"log,omitempty"` // for the audit trail of each console

	director, version string
}

type sharedChange struct {
	Number   int            `json:"number"`
	By       control.Caller `json:"by"`
	Director string         `json:"director"`
	What     string         `json:"what"`
}

// sharing marks the accounts of a console as a copy of the cluster's.
type sharing struct {
	ID     string `json:"id"`
	Logged int    `json:"logged"` // the last change that the copy has
}

func (s *sharedAccounts) logged() int {
	if len(s.Log) == 0 {
		return 0
	}
	return s.Log[len(s.Log)-1].Number
}

// A link connects a console to the shared accounts, through its director.
type link struct {
	client *control.Client

	mu    sync.Mutex // one exchange at a time; protects what follows
	known string     // the version that was last looked at
	owed  bool       // the cluster has yet to learn of a used code
}

func newLink(socket string) *link {
	return &link{client: control.NewClient(socket, errors.New("the director does not answer"))}
}

// fetch returns the shared accounts. Their ID is empty if there are none, or if they still have the version q.Known.
func (l *link) fetch(ctx context.Context, q status.AccountsQuery) (*sharedAccounts, error) {
	ctx, cancel := context.WithTimeout(ctx, sharedTimeout)
	defer cancel()

	var got status.SharedAccounts
	if err := l.client.Call(ctx, "GET /v1/accounts", q, &got); err != nil {
		return nil, err
	}

	s := &sharedAccounts{
		Format:   sharedFormat,
		Users:    map[string]account{},
		Tokens:   map[string]Token{},
		director: got.Director,
		version:  got.Version,
	}

	if got.Data == "" {
		return s, nil
	}

	err := json.Unmarshal([]byte(got.Data), s)
	if s.Format > sharedFormat {
		return nil, errors.New("the shared accounts are from a newer Drover")
	} else if err != nil || s.ID == "" || len(s.Users) == 0 || s.Tokens == nil {
		return nil, errors.New("the shared accounts are damaged")
	}

	return s, nil
}

// put stores next in place of the version s, and updates s.
func (l *link) put(ctx context.Context, s *sharedAccounts, next *accounts) error {
	for _, what := range describeChanges(s, next) {
		entry := sharedChange{s.logged() + 1, control.CallerOf(ctx), s.director, what}
		s.Log = append(s.Log[max(0, len(s.Log)-keptChanges+1):], entry)
	}

	s.Users = next.Users
	s.Tokens = next.Tokens
	s.Factors = next.Factors

	data, err := json.Marshal(s)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), sharedTimeout)
	defer cancel()

	return l.client.Call(ctx, "PUT /v1/accounts", status.SharedAccounts{Version: s.version, Data: string(data)}, new(status.SharedAccounts))
}

// retrying calls exchange, which reads the shared accounts and writes them back. If another console has written them
// in between, that is a write conflict, and retrying calls exchange again, up to five times in all.
func retrying(exchange func() error) (err error) {
	for range 5 {
		err = exchange()
		if e, ok := errors.AsType[*control.Error](err); !ok || e.Code != status.CodeAccountsChanged {
			break
		}
	}

	return err
}

// change applies a change to the accounts: in the cluster if this console shares them, and then in its own file.
func (c *Console) change(ctx context.Context, change func(*accounts) error) error {
	c.link.mu.Lock()
	defer c.link.mu.Unlock()

	if c.store.read().Shared.ID == "" {
		return c.store.update(change)
	}

	return c.changeShared(ctx, change)
}

func (c *Console) changeShared(ctx context.Context, change func(*accounts) error) error {
	return retrying(func() error {
		s, err := c.link.fetch(ctx, status.AccountsQuery{Fresh: true})
		if err != nil {
			return notShared(err)
		}

		if s.ID != c.store.read().Shared.ID { // the director has left the cluster
			return c.store.update(func(a *accounts) error {
				a.Shared = sharing{}
				return change(a)
			})
		}

		c.adopt(s)

		next := c.store.read().clone()
		if err := change(next); err != nil {
			return err
		}

		if err := c.link.put(ctx, s, next); err != nil {
			return notShared(err)
		}

		c.adopt(s)
		return nil
	})
}

func notShared(err error) error {
	if e, ok := errors.AsType[*control.Error](err); ok && e.Code == status.CodeAccountsChanged {
		return err
	}
	return refusal(http.StatusServiceUnavailable, "not_shared", fmt.Sprintf(
		`the shared accounts can't be changed: %v; in an emergency, "drover console unshare" lets this console change its own`, err))
}

// adopt makes the shared accounts this console's, and records the changes that other consoles have made.
func (c *Console) adopt(s *sharedAccounts) {
	var was sharing
	_ = c.store.note(func(a *accounts) error { // with a full disk, a revocation must still take effect
		was = a.Shared
		c.link.owed = a.replaceBy(s)
		return nil
	})

	for _, e := range s.Log {
		if was.ID == s.ID && e.Number > was.Logged && e.Director != s.director {
			c.record(control.Change{Caller: e.By, Operation: "shareAccounts", What: e.What + " on " + e.Director})
		}
	}
}

// followShared keeps the copy of the shared accounts up to date, until ctx ends.
func (c *Console) followShared(ctx context.Context) {
	for tick := time.Tick(time.Second); ; {
		if err := c.syncShared(ctx); err != nil {
			c.options.Log.Debug("Can't get the shared accounts", "error", err)
		}

		select {
		case <-ctx.Done():
			return
		case <-tick:
		}
	}
}

// syncShared takes a newer version of the shared accounts, and tells the cluster of codes that were used here. A
// console without users starts to share by itself.
func (c *Console) syncShared(ctx context.Context) error {
	c.link.mu.Lock()
	defer c.link.mu.Unlock()

	own := c.store.read()
	if own.Shared.ID == "" && len(own.Users) > 0 {
		return nil
	}

	s, err := c.link.fetch(ctx, status.AccountsQuery{Known: c.link.known})
	if err != nil {
		return err
	}

	isNewVersion := s.version != c.link.known && s.ID != ""
	if isNewVersion && (s.ID == own.Shared.ID || len(own.Users) == 0) {
		if s.logged() < own.Shared.Logged { // the director's copy may lag behind this console's own change
			s, err = c.link.fetch(ctx, status.AccountsQuery{Fresh: true})
			if err != nil || s.ID != own.Shared.ID {
				return err
			}
		}

		c.adopt(s)
	}

	c.link.known = s.version
	c.link.owed = c.codeUsed.Swap(false) || c.link.owed
	if !c.link.owed || own.Shared.ID == "" {
		return nil
	}

	return c.changeShared(ctx, func(*accounts) error { return nil })
}

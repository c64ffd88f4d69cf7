package console

import (
	"context"
	"crypto/rand"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/net/control"
)

const setupLife = time.Hour

var errSetUp = refusal(http.StatusConflict, "already_set_up", "the console is already set up: log in")

// setup holds the token that creates the first administrator.
type setup struct {
	mu      sync.Mutex // protects what follows
	token   string
	expires time.Time
}

// current returns the token that creates the first administrator, and when it expires. It first
// replaces an expired token.
func (s *setup) current(now time.Time) (string, time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if !now.Before(s.expires) {
		s.token = typedSecret()
		s.expires = now.Add(setupLife)
	}

	return s.token, s.expires
}

// typedSecret makes 80 random bits that a person can type: abcd-efgh-ijkl-mnop.
func typedSecret() string {
	s := strings.ToLower(rand.Text())
	return s[:4] + "-" + s[4:8] + "-" + s[8:12] + "-" + s[12:16]
}

// normalize lowercases a typed code and removes its spaces and hyphens.
func normalize(code string) string {
	return strings.ToLower(strings.ReplaceAll(strings.Join(strings.Fields(code), ""), "-", ""))
}

// A Setup is the request that creates the console's first administrator.
type Setup struct {
	Token    string `json:"token"` // from drover console setup
	User     string `json:"user"`
	Password string `json:"password"`
}

func (c *Console) setUp(ctx context.Context, in Setup) (none control.None, err error) {
	token := c.setupInfo().Token
	if token == "" {
		return none, errSetUp
	}

	if !same(normalize(in.Token), normalize(token)) {
		c.failures.Add(1)
		return none, refusal(http.StatusForbidden, "wrong_token", "the token is wrong or has expired: drover console setup prints the current one").At("token")
	}

	if err := checkName("user", in.User); err != nil {
		return none, err
	}

	v := visitOf(ctx)
	u := account{Role: control.Administrator, LastLogin: Use{c.now(), v.from.String()}}
	if u.Password, err = c.newPassword(ctx, "password", in.Password); err != nil {
		return none, err
	}

	err = c.change(ctx, func(a *accounts) error {
		if len(a.Users) > 0 {
			return errSetUp
		}
		a.Users[in.User] = u
		return nil
	})
	if err != nil {
		return none, err
	}

	c.startSession(v, in.User, u.Password, Use{})
	c.record(control.Change{
		Caller:    control.Caller{Name: in.User, From: v.from.String(), Role: u.Role},
		Operation: "setUp",
		What:      "set up the console",
	})

	return none, nil
}

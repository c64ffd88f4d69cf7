package console

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"net/http"
	"unicode/utf8"

	"github.com/drover-lvs/drover/internal/net/control"
)

// The length of a password, in characters.
const (
	shortestPassword = 12
	longestPassword  = 256
)

func same(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }

// newPassword checks the length of a new password and hashes it. field names the request's field, for the error.
func (c *Console) newPassword(ctx context.Context, field, password string) (passwordHash, error) {
	if n := utf8.RuneCountInString(password); n < shortestPassword || n > longestPassword {
		return passwordHash{}, control.Invalid(field, "the password has %d characters: expected %d to %d",
			n, shortestPassword, longestPassword)
	}
	return place{c.known, control.CallerOf(ctx).Name}.hash(ctx, password, rand.Text(), c.cost)
}

// verify reports whether password matches the stored hash (want), and counts a wrong password against the given rate
// limits. It computes a hash even for an unknown user, so the time taken does not reveal who exists.
func (c *Console) verify(ctx context.Context, p place, want passwordHash, password string, budgets ...budget) (bool, error) {
	if wait := c.limits.charge(c.now(), budgets...); wait > 0 {
		return false, tooManyTries(visitOf(ctx), wait)
	}

	if want.Passes == 0 {
		want = passwordHash{cost: c.cost}
	}

	got, err := p.hash(ctx, password, want.Salt, want.cost)
	right := err == nil && same(got.Sum, want.Sum)
	if right || err != nil {
		c.limits.refund(c.now(), budgets...)
	}

	return right, err
}

// editSelf applies a change to the caller's own account, if password is the caller's current one. A
// session alone is not enough, because a browser may have been left unattended.
func (c *Console) editSelf(ctx context.Context, password string, change func(*account) error) error {
	name := control.CallerOf(ctx).Name
	hash := c.store.user(name).Password
	var right bool
	var err error
	if isMember(name) {
		right, err = c.verifyMember(ctx, name, password)
	} else {
		right, err = c.verify(ctx, place{c.known, name}, hash, password, budget{perUser, name})
	}
	if err != nil {
		return err
	}

	return c.change(ctx, editUser(name, func(u *account) error {
		if !right || u.Password != hash {
			return refusal(http.StatusForbidden, "wrong_password", "the password is wrong").At("password")
		}
		return change(u)
	}))
}

func (c *Console) passwordRoutes() []control.Route {
	return []control.Route{control.Typed(control.Op{
		Pattern: "PUT /console/password",
		Name:    "changePassword",
		Role:    control.Reader,
		Secret:  true,
		Summary: "Change your password, and end your other sessions",
	}, c.changePassword)}
}

// A PasswordChange replaces the caller's password.
type PasswordChange struct {
	Password string `json:"password"` // the current one
	New      string `json:"new"`
}

func (c *Console) changePassword(ctx context.Context, in PasswordChange) (none control.None, err error) {
	if isMember(control.CallerOf(ctx).Name) {
		return none, errFromDirectory
	}

	hash, err := c.newPassword(ctx, "new", in.New)
	if err != nil {
		return none, err
	}

	if err := c.editSelf(ctx, in.Password, func(u *account) error { u.Password = hash; return nil }); err != nil {
		return none, err
	}

	c.startSession(visitOf(ctx), control.CallerOf(ctx).Name, hash, Use{})
	control.Did(ctx, "changed their password")
	return none, nil
}

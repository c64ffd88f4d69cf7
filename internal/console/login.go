package console

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/http"
	"strings"

	"github.com/drover-lvs/drover/internal/net/control"
)

// Errors returned by a login.
var (
	errWrongLogin = refusal(http.StatusUnauthorized, "wrong_login", "the user name or the password is wrong")
	errCodeNeeded = refusal(http.StatusUnauthorized, "code_needed", "enter the code from your authenticator app").At("code")
	errWrongCode  = refusal(http.StatusForbidden, "wrong_code", "the code is wrong, or was already used").At("code")
)

// A Login holds the credentials that a user sends to log in.
type Login struct {
	User     string `json:"user"`
	Password string `json:"password"`
	Code     string `json:"code,omitempty"` // from the authenticator app, or a recovery code
}

func (c *Console) logIn(ctx context.Context, in Login) (none control.None, err error) {
	if name, ok := c.memberName(in.User); ok {
		return none, c.logInMember(ctx, name, in)
	}

	v := visitOf(ctx)
	u := c.store.read().Users[in.User]
	err = c.checkLogin(ctx, in, u)

	entry := control.Change{
		Caller:    control.Caller{Name: in.User, From: v.from.String(), Role: u.Role},
		Operation: "logIn",
		What:      "logged in",
	}

	switch {
	case err == nil:
		c.startSession(v, in.User, u.Password, u.LastLogin)
		c.record(entry)
		if u.TOTP.Key != "" {
			c.codeUsed.Store(true)
		}

	case errors.Is(err, errWrongLogin), errors.Is(err, errWrongCode):
		if u.Role == 0 {
			entry.Name = "(unknown)" // people type their password into the wrong field
		}

		entry.What = "tried to log in"
		entry.Error = err.Error()
		c.record(entry)
		c.failures.Add(1)

	case !errors.Is(err, errCodeNeeded): // over a limit: only counted, so that a flood can't keep the disk busy
		c.failures.Add(1)
	}

	return none, err
}

func (c *Console) checkLogin(ctx context.Context, in Login, u account) error {
	v := visitOf(ctx)
	p, budgets := c.admit(v, in, u)
	right, err := c.verify(ctx, p, u.Password, in.Password, budgets...)
	if err != nil {
		return err
	}
	if !right {
		return errWrongLogin
	}

	return c.store.note(editUser(in.User, func(current *account) error {
		if current.Password != u.Password { // it has changed meanwhile
			return errWrongLogin
		}
		current.LastLogin = Use{c.now(), v.from.String()}
		current.rescue = ""
		return c.checkCode(v, in, &current.TOTP)
	}))
}

// admit picks the queue in which a login waits for its password hash, and the rate limits that a wrong password counts
// against. Other clients' failures never count against a browser that the user has logged in with before, or against a
// password that was just reset from the shell.
func (c *Console) admit(v *visit, in Login, u account) (place, []budget) {
	device, _, _ := strings.Cut(v.cookie(deviceCookie), ".")
	switch {
	case same(digest(in.Password), u.rescue):
		return place{c.known, in.User}, []budget{{perDevice, u.rescue}}
	case same(v.cookie(deviceCookie), signDevice(device, u.Password)) && u.Role != 0:
		return place{c.known, in.User}, []budget{{perDevice, device}}
	}

	return place{c.strangers, source(v.from)}, []budget{{perSource, source(v.from)}, {perAccount, digest(in.User)}}
}

// signDevice returns the signed cookie that marks a browser as known. It is valid until the password changes.
func signDevice(device string, password passwordHash) string {
	mac := hmac.New(sha256.New, []byte(password.Salt+password.Sum))
	mac.Write([]byte(device))
	return device + "." + hex.EncodeToString(mac.Sum(nil))
}

func (c *Console) checkCode(v *visit, in Login, f *secondFactor) error {
	switch {
	case f.Key == "", f.useRecoveryCode(in.Code):
		return nil
	case in.Code == "":
		return errCodeNeeded
	}

	b := budget{perCode, in.User}
	if wait := c.limits.charge(c.now(), b); wait > 0 {
		return tooManyTries(v, wait)
	}

	if !f.useCode(in.Code, c.now()) {
		return errWrongCode
	}

	c.limits.refund(c.now(), b)
	return nil
}

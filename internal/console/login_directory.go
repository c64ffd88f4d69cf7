package console

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/console/directory"
	"github.com/drover-lvs/drover/internal/net/control"
)

var errDirectoryDown = refusal(http.StatusServiceUnavailable, "directory_down",
	"the directory does not answer, so only local users can log in: see drover console check-login")

// memberName returns the name to look up in the directory, or false if the login is a local one. A local user's
// password never goes to the directory. A member who has the same name types the prefix.
func (c *Console) memberName(typed string) (string, bool) {
	name := strings.ToLower(strings.TrimSpace(typed))
	_, local := c.store.read().Users[name]
	return strings.TrimPrefix(name, memberPrefix), c.directory.On() && !c.store.empty() && !local
}

// logInMember logs a user of the directory in by password.
func (c *Console) logInMember(ctx context.Context, name string, in Login) error {
	v := visitOf(ctx)
	asked := c.now()

	p, budgets := c.admit(v, in, c.store.user(memberPrefix+name))
	u, err := c.checkMemberPassword(ctx, budgets, in.Password, func() (directory.User, error) {
		return c.directory.Find(ctx, name)
	})
	if errors.Is(err, errWrongLogin) { // takes as long as a wrong local login, and counts like one
		_, _ = c.verify(ctx, p, passwordHash{}, "", budgets[0])
	}
	if err == nil {
		err = c.startMember(v, u, asked, in.Code)
	}

	c.recordMemberLogin(v, u, "logIn", "LDAP", err)
	return err
}

// checkMemberPassword finds a user and binds as them. It returns errWrongLogin for a wrong password, and for a user
// without a role. While it waits for the directory, it holds nothing that a local login needs: no place in a lane, and
// no part of the client's budget, which is budgets[0]. A second budget stands for the account.
func (c *Console) checkMemberPassword(ctx context.Context, budgets []budget, password string, find func() (directory.User, error)) (u directory.User, err error) {
	v := visitOf(ctx)
	client := budgets[0]
	if wait := c.limits.wait(c.now(), client); wait > 0 {
		return u, tooManyTries(v, wait)
	}

	leave, ok := c.enterDirectory(client)
	defer leave()

	if !ok {
		return u, errBusy
	}

	if u, err = find(); err != nil {
		return u, errDirectoryDown
	}

	charged := []budget{{perBind, client.key}}
	if len(budgets) > 1 { // by ID, because many spellings find one entry
		charged = append(charged, budget{perAccount, cmp.Or(u.ID, budgets[1].key)})
	}

	if wait := c.limits.charge(c.now(), charged...); wait > 0 {
		return u, tooManyTries(v, wait)
	}

	// The bind outlasts a client that hangs up, or such guesses would not count.
	right, err := c.directory.Verify(context.WithoutCancel(ctx), u, password)
	if !right && err == nil {
		return u, errWrongLogin
	}

	c.limits.refund(c.now(), charged...)
	if err != nil {
		return u, errDirectoryDown
	}

	return u, nil
}

// enterDirectory bounds the logins that wait for the directory: for each client, and for all strangers together. Call
// leave either way.
func (c *Console) enterDirectory(client budget) (leave func(), ok bool) {
	own := c.lookupsOf.enter(client.key)
	all := c.lookups.enter(client.name)
	return func() {
		c.lookupsOf.leave(client.key)
		c.lookups.leave(client.name)
	}, own && all
}

// startMember checks the second factor of a user whom the directory has accepted, and starts their session.
func (c *Console) startMember(v *visit, u directory.User, asked time.Time, code string) error {
	var was account
	name := memberPrefix + u.Name
	err := c.store.note(func(a *accounts) error {
		if _, known := a.Members[u.ID]; !known && len(a.Members) >= maxAccounts {
			return control.Conflict("%d users of the directory have logged in here: an administrator must remove one", maxAccounts)
		}

		a.applyLookup(u.ID, u, asked, c.now())
		if a.memberID(name) != u.ID || a.Members[u.ID].Role == 0 {
			return errWrongLogin // it has changed meanwhile
		}

		return a.editMember(u.ID, func(current *account) error {
			was = *current
			current.LastLogin = Use{c.now(), v.from.String()}
			return c.checkCode(v, Login{User: memberPrefix + u.ID, Code: code}, &current.TOTP)
		})
	})
	if err != nil {
		return err
	}

	c.startSession(v, name, was.Password, was.LastLogin)
	if was.TOTP.Key != "" {
		c.codeUsed.Store(true)
	}

	return nil
}

// recordMemberLogin audits a login. Unlike the browser, the audit trail learns why the directory has refused it.
func (c *Console) recordMemberLogin(v *visit, u directory.User, operation, source string, err error) {
	entry := control.Change{
		Caller:    control.Caller{Name: "(unknown)", From: v.from.String(), Role: u.Role},
		Operation: operation,
		What:      "logged in by " + source,
	}

	if u.ID != "" {
		entry.Name = memberPrefix + u.Name
	}

	switch {
	case err == nil:
		c.record(entry)
	case errors.Is(err, errWrongLogin), errors.Is(err, errWrongCode), errors.Is(err, errWrongTicket):
		entry.What = "tried to log in by " + source
		entry.Error = cmp.Or(u.Refusal, err.Error())
		c.record(entry)
		c.failures.Add(1)
	case !errors.Is(err, errCodeNeeded) && !errors.Is(err, errDirectoryDown):
		c.failures.Add(1)
	}
}

// verifyMember reports whether password is the current one of a member who is logged in.
func (c *Console) verifyMember(ctx context.Context, name, password string) (bool, error) {
	id := c.store.read().memberID(name)
	_, err := c.checkMemberPassword(ctx, []budget{{perUser, memberPrefix + id}}, password, func() (directory.User, error) {
		found, err := c.directory.FindIDs(ctx, id)
		return found[id], err
	})
	if errors.Is(err, errWrongLogin) {
		return false, nil
	}

	return err == nil, err
}

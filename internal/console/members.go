package console

import (
	"cmp"
	"crypto/rand"
	"maps"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/console/directory"
	"github.com/drover-lvs/drover/internal/net/control"
)

// memberPrefix starts the name of every user from the directory. No local name can have a colon, so the two never
// meet, and each audit entry shows its source.
const memberPrefix = "ldap:"

var errFromDirectory = control.Conflict("the directory sets this user's password and role: change them there")

// A member is a user from the directory, as this console has last looked them up.
type member struct {
	Name      string       `json:"name"` // with memberPrefix
	Role      control.Role `json:"role"` // none: has left, and is only kept to show the second factor
	Salt      string       `json:"salt"` // ties sessions and known browsers to this person, as a password's salt does
	Checked   time.Time    `json:"checked"`
	LastLogin Use          `json:"last_login,omitzero"`
}

func isMember(name string) bool { return strings.HasPrefix(name, memberPrefix) }

// memberID returns the directory's ID of the user with this name, or "".
func (a *accounts) memberID(name string) string {
	if isMember(name) {
		for id, m := range a.Members {
			if m.Name == name {
				return id
			}
		}
	}

	return ""
}

// user returns the account of a local user or a member, or the zero account. No password matches a member's.
func (a *accounts) user(name string) account {
	id := a.memberID(name)
	if id == "" {
		return a.Users[name]
	}
	m := a.Members[id]
	return account{Role: m.Role, Password: passwordHash{Salt: m.Salt}, TOTP: a.Factors[id], LastLogin: m.LastLogin}
}

// editMember is editUser for a member.
func (a *accounts) editMember(id string, change func(*account) error) error {
	m := a.Members[id]
	u := a.user(m.Name)
	if err := change(&u); err != nil {
		return err
	}

	if u.Role != m.Role || u.Password != (passwordHash{Salt: m.Salt}) {
		return errFromDirectory
	}

	m.LastLogin = u.LastLogin
	a.Members[id] = m

	if u.TOTP.Key == "" {
		delete(a.Factors, id)
		return nil
	}

	_, known := a.Factors[id]
	if !known && len(a.Factors) >= maxAccounts {
		return checkRoom("", false, len(a.Factors))
	}

	a.Factors[id] = u.TOTP
	return nil
}

// applyLookup stores what the directory has said about an ID at a time. It ignores an answer that a later one has
// overtaken.
func (a *accounts) applyLookup(id string, u directory.User, at, now time.Time) {
	m, known := a.Members[id]
	if last := cmp.Or(m.Checked, a.left[id]); last.After(at) && !last.After(now) {
		return
	}

	if u.Role == 0 {
		a.left[id] = at
		delete(a.Members, id)
		if known && a.Factors[id].Key != "" {
			a.Members[id] = member{Name: m.Name, Checked: at, LastLogin: m.LastLogin}
		}
		return
	}

	if m.Salt == "" {
		m.Salt = rand.Text()
	}

	m.Name = memberPrefix + u.Name
	m.Role = u.Role
	m.Checked = at

	if former := a.memberID(m.Name); former != id { // the name may have passed to another person
		delete(a.Members, former)
	}

	a.Members[id] = m
}

// forgetMember deletes a member with their second factor and tokens.
func (a *accounts) forgetMember(id string) {
	delete(a.Members, id)
	delete(a.Factors, id)
	maps.DeleteFunc(a.Tokens, func(_ string, t Token) bool { return t.ByID == id })
}

// confirmedRole returns a member's role, or 0 if the last lookup is too old.
func (c *Console) confirmedRole(id string) control.Role {
	m := c.store.read().Members[id]
	if !c.directory.Valid(c.now().Sub(m.Checked)) {
		return 0
	}
	return m.Role
}

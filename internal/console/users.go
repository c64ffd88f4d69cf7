package console

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"slices"

	"github.com/drover-lvs/drover/internal/console/directory"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// maxAccounts limits the number of users and, separately, of tokens.
const maxAccounts = 500

func (c *Console) userRoutes() []control.Route {
	return []control.Route{
		control.Typed(control.Op{
			Pattern: "GET /console/users",
			Name:    "listUsers",
			Role:    control.Administrator,
			Summary: "List the users",
		}, c.listUsers),
		control.Typed(control.Op{
			Pattern: "POST /console/users",
			Name:    "addUser",
			Role:    control.Administrator,
			Secret:  true,
			Summary: "Add a user",
		}, c.addUser),
		control.Typed(control.Op{
			Pattern: "PUT /console/users",
			Name:    "changeUser",
			Role:    control.Administrator,
			Secret:  true,
			Summary: "Change another user, and revoke their tokens that have a higher role",
		}, c.changeUser),
		control.Typed(control.Op{
			Pattern: "DELETE /console/users",
			Name:    "removeUser",
			Role:    control.Administrator,
			Summary: "Remove another user, with their sessions and tokens",
		}, c.removeUser),
		control.Typed(control.Op{
			Pattern: "GET /console/directory",
			Name:    "getDirectory",
			Role:    control.Administrator,
			Summary: "Show whether the directory's servers answer",
		}, func(context.Context, control.None) (directory.Status, error) { return c.directory.Status(), nil }),
	}
}

// A User is a person who can log in.
type User struct {
	Name          string       `json:"name"`           // starts with ldap: for a user of the directory
	Role          control.Role `json:"role"`           // read, operate or administer
	TOTP          bool         `json:"totp"`           // a login needs a code too
	RecoveryCodes int          `json:"recovery_codes"` // how many are left
	LastLogin     Use          `json:"last_login,omitzero"`
}

func (u account) public(name string) User {
	return User{name, u.Role, u.TOTP.Key != "", len(u.TOTP.Recovery), u.LastLogin}
}

func (c *Console) listUsers(context.Context, control.None) (list []User, _ error) {
	a := c.store.read()
	var members []string
	for _, m := range a.Members {
		members = append(members, m.Name)
	}

	slices.Sort(members)
	for _, name := range slices.Concat(slices.Sorted(maps.Keys(a.Users)), members) {
		list = append(list, a.user(name).public(name))
	}

	return list, nil
}

var namePattern = lazy.Compile(`^[a-z0-9][a-z0-9._@-]{0,63}$`)

func checkName(field, name string) error {
	switch {
	case name == "root":
		return refusal(http.StatusConflict, "name_taken", "the audit log uses the name root for the machine's shell: choose another").At(field)
	case !namePattern.MatchString(name):
		return refusal(http.StatusBadRequest, "bad_name", "a name has 1 to 64 characters: lower-case letters and digits, and after the first also . _ @ -").At(field)
	}

	return nil
}

func checkRole(role control.Role) error {
	if role < control.Reader || role > control.Administrator {
		return control.Invalid("role", "role %q: expected read, operate or administer", role)
	}
	return nil
}

// checkRoom refuses a new user or token whose name is taken, or that would be one too many.
func checkRoom(name string, taken bool, count int) error {
	switch {
	case taken:
		return refusal(http.StatusConflict, "name_taken", "the name "+name+" is taken").At("name")
	case count >= maxAccounts:
		return control.Conflict("the limit of %d is reached: remove one first", maxAccounts)
	}

	return nil
}

// A NewUser is a user to add.
type NewUser struct {
	Name     string       `json:"name"`
	Role     control.Role `json:"role"`
	Password string       `json:"password"`
}

func (c *Console) addUser(ctx context.Context, in NewUser) (_ User, err error) {
	if err := cmp.Or(checkName("name", in.Name), checkRole(in.Role)); err != nil {
		return User{}, err
	}

	u := account{Role: in.Role}
	if u.Password, err = c.newPassword(ctx, "password", in.Password); err != nil {
		return User{}, err
	}

	control.Did(ctx, "added the user %s with the role %s", in.Name, in.Role)
	return u.public(in.Name), c.administer(ctx, func(a *accounts) error {
		err := checkRoom(in.Name, a.Users[in.Name].Role != 0, len(a.Users))
		a.Users[in.Name] = u
		return err
	})
}

// A UserChange is the request to change a user's account. Omitted fields stay unchanged.
type UserChange struct {
	Name      string       `json:"name"`
	Role      control.Role `json:"role,omitempty"`
	Password  string       `json:"password,omitempty"`   // ends the user's sessions
	ResetTOTP bool         `json:"reset_totp,omitempty"` // turns two-factor login off
}

func (c *Console) changeUser(ctx context.Context, in UserChange) (none control.None, err error) {
	var hash passwordHash
	var more string
	if in.Password != "" {
		if hash, err = c.newPassword(ctx, "password", in.Password); err != nil {
			return none, err
		}
		more = ", new password"
	}

	if in.ResetTOTP {
		more += ", two-factor login off"
	}

	return none, c.administer(ctx, editUser(in.Name, func(u *account) error {
		if in.ResetTOTP {
			u.TOTP = secondFactor{}
		}

		before := u.Role
		u.Role = cmp.Or(in.Role, u.Role)
		u.Password = cmp.Or(hash, u.Password)
		control.Did(ctx, "changed the user %s: role %s (was %s)%s", in.Name, u.Role, before, more)

		return cmp.Or(notSelf(ctx, in.Name), checkRole(u.Role))
	}))
}

type nameQuery struct {
	Name string `json:"name"`
}

func (c *Console) removeUser(ctx context.Context, q nameQuery) (none control.None, err error) {
	id := c.store.read().memberID(q.Name)
	err = c.administer(ctx, func(a *accounts) error {
		if id != "" {
			a.forgetMember(id)
		} else if _, ok := a.Users[q.Name]; !ok {
			return noUser(q.Name)
		}

		delete(a.Users, q.Name)
		control.Did(ctx, "removed the user %s", q.Name)
		return notSelf(ctx, q.Name)
	})
	if err != nil || id == "" {
		return none, err
	}

	return none, c.store.note(func(a *accounts) error { // a change of the shared accounts leaves the members alone
		delete(a.Members, id)
		return nil
	})
}

// notSelf returns an error if name is the caller's own account. That way, at least one administrator is always left.
func notSelf(ctx context.Context, name string) error {
	if name == control.CallerOf(ctx).Name {
		return control.Conflict("you can't change or remove your own account here: ask another administrator")
	}
	return nil
}

// administer applies an administrator's change to the accounts. It checks the caller's role again under the store's
// lock, so two administrators can't remove each other. It then revokes every token whose role is higher than its
// creator's.
func (c *Console) administer(ctx context.Context, change func(*accounts) error) error {
	return c.change(ctx, func(a *accounts) error {
		if a.user(control.CallerOf(ctx).Name).Role != control.Administrator {
			return control.Refuse(http.StatusForbidden, "you are no longer an administrator")
		}
		err := change(a)
		maps.DeleteFunc(a.Tokens, func(_ string, t Token) bool { return t.ByID == "" && t.Role > a.Users[t.By].Role })
		return cmp.Or(err, a.checkLocalAdministrator())
	})
}

// checkLocalAdministrator returns an error if no administrator could log in while the directory is down.
func (a *accounts) checkLocalAdministrator() error {
	for _, u := range a.Users {
		if u.Role == control.Administrator {
			return nil
		}
	}
	return control.Conflict("one local administrator must stay, for the time when the directory is down")
}

package directory

import (
	"fmt"
	"slices"
	"strings"

	"github.com/go-ldap/ldap/v3"

	"github.com/drover-lvs/drover/internal/net/control"
)

// mostNames is how many values of the name's attribute are tried. Each costs a search.
const mostNames = 8

// chooseName names u by the lowest of its names that no other entry has. Without one, a name will
// do that only entries outside user_filter share; but a group's memberUid may then mean such an
// entry, and does not count.
func (c *conn) chooseName(u *User) (err error) {
	u.ownName, err = c.unshared(u, func(name string) string { return equals(c.nameAttribute(), name) })
	name := u.ownName
	if name == "" && err == nil {
		name, err = c.unshared(u, c.byName)
	}

	u.Name = control.OneLine(strings.ToLower(name))
	return err
}

// unshared returns the lowest name of u whose filter finds no other entry, or "".
func (c *conn) unshared(u *User, filter func(name string) string) (string, error) {
	for _, name := range slices.Sorted(slices.Values(u.names))[:min(len(u.names), mostNames)] {
		entries, err := c.search(c.base, ldap.ScopeWholeSubtree, filter(name), noAttributes)
		if len(entries) > 0 && ldap.IsErrorWithCode(err, ldap.LDAPResultSizeLimitExceeded) { // the server's limit is 1
			continue
		} else if err != nil {
			return "", fmt.Errorf("search %s: %w", c.base, err)
		}

		if !slices.ContainsFunc(entries, func(e *ldap.Entry) bool { return e.DN != u.dn }) {
			return name, nil
		}
	}

	return "", nil
}

package directory

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/drover-lvs/drover/internal/net/control"
)

// Active Directory's matching rules for a bit in a number, and for nested groups.
const (
	enabledPerson = "(objectCategory=person)(!(userAccountControl:1.2.840.113556.1.4.803:=2))"
	nestedMember  = "member:1.2.840.113556.1.4.1941:"
	noAttributes  = "1.1" // RFC 4511, Section 4.5.1.8
)

const ambiguous = "several entries of the directory have this name"

// A User is the result of a lookup.
type User struct {
	ID   string       // entryUUID, or objectGUID in hex; it survives a rename, and is never reused. Empty: no such user
	Name string       // from the entry, in lower case; not as it was typed
	Role control.Role // 0: the user may not log in
	// Refusal says why the user has no role.
	Refusal string

	dn, group string
	names     []string // all values of the name's attribute
	ownName   string   // the value that Name is from, if no other entry has it
}

func (s *settings) nameAttribute() string {
	if s.activeDirectory {
		return cmp.Or(s.attribute, "sAMAccountName")
	}
	return cmp.Or(s.attribute, "uid")
}

func (s *settings) idAttribute() string {
	if s.activeDirectory {
		return "objectGUID"
	}
	return "entryUUID"
}

func (s *settings) byName(name string) string { return s.userFilter(s.nameAttribute(), name) }

func (s *settings) byID(id string) string {
	if raw, err := hex.DecodeString(id); s.activeDirectory && err == nil {
		id = string(raw)
	}
	return s.userFilter(s.idAttribute(), id)
}

func (s *settings) userFilter(attribute, value string) string {
	more := s.filter
	if s.activeDirectory {
		more += enabledPerson
	}
	return "(&" + equals(attribute, value) + more + ")"
}

func (s *settings) memberFilter(u User) string {
	if s.activeDirectory {
		return equals(nestedMember, u.dn)
	}

	filter := "(|" + equals("member", u.dn) + equals("uniqueMember", u.dn)
	if u.ownName != "" && strings.EqualFold(s.nameAttribute(), "uid") { // another attribute's value could be another user's uid
		filter += equals("memberUid", u.ownName)
	}

	return filter + ")"
}

func equals(attribute, value string) string {
	return "(" + attribute + "=" + ldap.EscapeFilter(value) + ")"
}

// search returns up to two entries, which is enough to see that a filter is ambiguous.
func (c *conn) search(base string, scope int, filter string, attributes ...string) (entries []*ldap.Entry, err error) {
	err = c.request(func() error {
		result, err := c.client.Search(&ldap.SearchRequest{
			BaseDN:           base,
			Scope:            scope,
			Filter:           filter,
			Attributes:       attributes,
			SizeLimit:        2,
			EnforceSizeLimit: true,
		})
		if result != nil {
			entries = result.Entries
		}

		return err
	})
	if len(entries) > 1 &&
		(errors.Is(err, ldap.ErrSizeLimitExceeded) || ldap.IsErrorWithCode(err, ldap.LDAPResultSizeLimitExceeded)) {
		err = nil
	}

	return entries, err
}

// matches reports whether an entry exists and matches a filter. A DN that the server refuses, or
// refers to another server, names no entry. So one such group does not lock the members of the
// others out.
func (c *conn) matches(dn, filter string) (bool, error) {
	entries, err := c.search(dn, ldap.ScopeBaseObject, filter, noAttributes)
	if err != nil && !ldap.IsErrorAnyOf(err, ldap.LDAPResultNoSuchObject, ldap.LDAPResultInvalidDNSyntax, ldap.LDAPResultReferral,
		ldap.LDAPResultInsufficientAccessRights) {
		return false, fmt.Errorf("search %s: %w", dn, err)
	}
	return len(entries) > 0, nil
}

// lookUp returns the user that a filter finds. An error is the server's fault. That includes a missing base, so a
// replica that is still empty removes no user.
func (c *conn) lookUp(filter string) (User, error) {
	attributes := []string{c.nameAttribute(), c.idAttribute()}
	for _, end := range accountEnds {
		attributes = append(attributes, end.attribute)
	}

	entries, err := c.search(c.base, ldap.ScopeWholeSubtree, filter, attributes...)
	switch {
	case err != nil:
		return User{}, fmt.Errorf("search %s: %w", c.base, err)
	case len(entries) == 0:
		return User{Refusal: "the directory has no such user"}, nil
	case len(entries) > 1:
		return User{Refusal: ambiguous}, nil
	}

	u := c.userOf(entries[0])
	if u.ID == "" {
		return u, nil
	}

	if err := c.chooseName(&u); err != nil {
		return User{}, err
	} else if u.Name == "" {
		return User{Refusal: ambiguous}, nil
	}

	if attribute := endedBy(entries[0], time.Now()); attribute != "" {
		u.Refusal = "the account has expired or is disabled: see its " + attribute
		return u, nil
	}

	// Plain slapd has no memberOf, so ask each group.
	for _, g := range c.groups {
		member, err := c.matches(g.dn, c.memberFilter(u))
		if err != nil {
			return User{}, err
		}

		if member {
			u.Role = g.role
			u.group = g.dn
			return u, nil
		}
	}

	u.Refusal = "the user is in no group that has a role"
	return u, nil
}

func (s *settings) userOf(e *ldap.Entry) User {
	id := e.GetEqualFoldAttributeValue(s.idAttribute())
	names := e.GetEqualFoldAttributeValues(s.nameAttribute())
	if id == "" || len(names) == 0 {
		return User{Refusal: fmt.Sprintf("the search account can't read the user's %s or %s",
			s.idAttribute(), s.nameAttribute())}
	}

	if s.activeDirectory {
		id = hex.EncodeToString([]byte(id))
	}

	return User{ID: id, dn: e.DN, names: names}
}

// verify reports whether password is the user's. A server that refuses the bind for any reason of the account, such as
// a lock, has answered.
func (c *conn) verify(u User, password string) (bool, error) {
	err := c.bind(u.dn, password)
	if err == nil || ldap.IsErrorAnyOf(err, ldap.ErrorEmptyPassword, ldap.LDAPResultInvalidCredentials, ldap.LDAPResultConstraintViolation,
		ldap.LDAPResultInappropriateAuthentication, ldap.LDAPResultInsufficientAccessRights, ldap.LDAPResultUnwillingToPerform,
		ldap.LDAPResultNoSuchObject) {
		return err == nil, nil
	}

	return false, fmt.Errorf("bind as a user: %w", err)
}

package directory

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/text/input"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

const (
	maxServers = 8
	maxGroups  = 64
)

// settings are the content of logins.conf.
type settings struct {
	servers              []string // URLs
	caFile               string
	bindDN, passwordFile string
	base                 string
	attribute, filter    string
	activeDirectory      bool
	groups               []group // highest role first
	timeout              time.Duration
	recheck, grace       time.Duration

	realm, keytab string

	warnings string // about lines that are used all the same
}

// A group gives its members a role.
type group struct {
	role control.Role
	dn   string
}

var fileTable = keyword.Table[settings]{
	keyword.Block("ldap", "{ ... }", "The directory", ldapTable, itself, func(s, _ *settings) error {
		return s.finishLDAP()
	}),
	keyword.Block("kerberos", "{ ... }", "Logins by ticket", kerberosTable, itself, func(s, _ *settings) error {
		return cmp.Or(require("realm", s.realm != ""), require("keytab", s.keytab != ""))
	}),
}

func itself(s *settings, _ *keyword.Line) (*settings, error) { return s, nil }

var ldapTable = keyword.Table[settings]{
	{Name: "server", Values: "URL", Help: "A server", Repeats: true, Read: readServer},
	keyword.Path("ca_file", "The servers' authorities", func(s *settings) *string { return &s.caFile }),
	keyword.Of("bind_dn", "DN", "The account that searches", readDN, func(s *settings) *string { return &s.bindDN }),
	keyword.Path("password_file", "Its password", func(s *settings) *string { return &s.passwordFile }),
	keyword.Of("user_base", "DN", "Where users are", readDN, func(s *settings) *string { return &s.base }),
	keyword.Of("user_attribute", "NAME", "The attribute with the login name", readAttribute, func(s *settings) *string {
		return &s.attribute
	}),
	keyword.Of("user_filter", "FILTER", "What a user must also match", readFilter, func(s *settings) *string {
		return &s.filter
	}),
	keyword.Switch("active_directory", "Use Active Directory's schema", func(s *settings) *bool {
		return &s.activeDirectory
	}),
	{Name: "group", Values: "ROLE DN", Help: "A group and its role", Repeats: true, Read: readGroup},
	duration("timeout", "How long a server may take for an answer", 30*time.Second, func(s *settings) *time.Duration {
		return &s.timeout
	}),
	duration("recheck", "How often users are looked up again", time.Hour, func(s *settings) *time.Duration {
		return &s.recheck
	}),
	duration("grace", "How long a lookup stays valid", 24*time.Hour, func(s *settings) *time.Duration {
		return &s.grace
	}),
}

var kerberosTable = keyword.Table[settings]{
	keyword.Text("realm", "REALM", "The users' realm", func(s *settings) *string { return &s.realm }),
	keyword.Path("keytab", "The keys of HTTP/HOST", func(s *settings) *string { return &s.keytab }),
}

// readSettings parses a file, and returns its first error.
func readSettings(file string) (*settings, error) {
	statements, findings, err := syntax.Read(file, syntax.Options{MaxStatements: 1000})
	if err != nil {
		return nil, err
	}

	s := &settings{timeout: 5 * time.Second, recheck: time.Minute, grace: 15 * time.Minute}
	if err := s.review(findings, fileTable.Read(s, statements)); err != nil {
		return nil, err
	}

	if len(s.servers) == 0 {
		return nil, fmt.Errorf("%s: expected a block ldap { ... }, because roles come from its groups", file)
	}

	return s, nil
}

// admission has the keywords that decide who is a user.
var admission = []string{"user_base", "user_attribute", "user_filter", "active_directory", "realm"}

// review returns the first finding that refuses the file: an error, or a warning about a line that
// might let more people in. It keeps the other warnings.
func (s *settings) review(ofCharacters, ofKeywords []syntax.Finding) error {
	all := slices.Concat(ofCharacters, ofKeywords)
	if wrong := keyword.Errors(all); len(wrong) > 0 {
		return errors.New(wrong[0].String())
	}

	var warnings []string
	for i, f := range all {
		// A wrong character makes a value match nobody, and so its negation everybody.
		inNegatedFilter := f.Keyword == "user_filter" && strings.Contains(s.filter, "(!")
		aboutAdmission := i >= len(ofCharacters) && slices.Contains(admission, f.Keyword)
		if inNegatedFilter || aboutAdmission {
			return fmt.Errorf("%s; that might let more people in, so the file is not used", f)
		}
		warnings = append(warnings, f.String())
	}

	s.warnings = strings.Join(warnings, "; ")
	return nil
}

func (s *settings) finishLDAP() error {
	slices.SortStableFunc(s.groups, func(a, b group) int { return cmp.Compare(b.role, a.role) })

	switch {
	case len(s.servers) > maxServers, len(s.groups) > maxGroups:
		return fmt.Errorf("expected at most %d servers and %d groups", maxServers, maxGroups)
	case (s.bindDN == "") != (s.passwordFile == ""):
		return errors.New("expected both bind_dn and password_file, or neither")
	case s.grace < 2*s.recheck:
		return fmt.Errorf("grace %v: expected at least twice the recheck of %v", s.grace, s.recheck)
	}

	return cmp.Or(require("server", len(s.servers) > 0), require("user_base", s.base != ""), require("group", len(s.groups) > 0))
}

func require(name string, given bool) error {
	if !given {
		return fmt.Errorf("expected a line %s", name)
	}
	return nil
}

func duration(name, help string, longest time.Duration, at func(*settings) *time.Duration) keyword.Row[settings] {
	return keyword.Of(name, "TIME", help, func(l *keyword.Line) (time.Duration, error) {
		d, err := l.Duration()
		if err == nil && (d < time.Second || d > longest) {
			err = fmt.Errorf("%v: expected 1s to %v", d, longest)
		}
		return d, err
	}, at)
}

func readServer(s *settings, l *keyword.Line) error {
	text, err := l.Text()
	if err != nil {
		return err
	}

	u, err := url.Parse(text)
	if err != nil || !isServerURL(u) {
		return errors.New("expected ldaps://HOST[:PORT], or ldap://HOST[:PORT] for StartTLS") // the text may hold a password
	}

	if server := u.Scheme + "://" + u.Host; !slices.Contains(s.servers, server) {
		s.servers = append(s.servers, server)
	}

	return nil
}

// isServerURL reports whether a URL names an LDAP server, without a user, a path or a query.
func isServerURL(u *url.URL) bool {
	isLDAP := u.Scheme == "ldap" || u.Scheme == "ldaps"
	hasExtras := u.User != nil || len(u.Path) > 1 || u.RawQuery != ""
	return isLDAP && u.Hostname() != "" && !hasExtras
}

func readGroup(s *settings, l *keyword.Line) error {
	var role control.Role
	values := l.Statement().Values()
	if len(values) != 2 ||
		role.UnmarshalText([]byte(values[0])) != nil ||
		role < control.Reader ||
		role > control.Administrator {
		return errors.New(`expected read, operate or administer, and the group's DN in "quotes"`)
	}

	s.groups = append(s.groups, group{role, values[1]})
	return checkDN(values[1])
}

func readDN(l *keyword.Line) (string, error) {
	text, err := l.Text()
	return text, cmp.Or(err, checkDN(text))
}

// validType matches an attribute's name or number. The library takes any text for one.
var validType = lazy.Compile(`^[A-Za-z0-9][A-Za-z0-9.-]*$`)

func checkDN(text string) error {
	badType := func(a *ldap.AttributeTypeAndValue) bool { return !validType.MatchString(a.Type) }
	dn, err := ldap.ParseDN(text)
	if err != nil ||
		len(dn.RDNs) == 0 ||
		slices.ContainsFunc(dn.RDNs, func(r *ldap.RelativeDN) bool {
			return slices.ContainsFunc(r.Attributes, badType)
		}) {
		return input.Explain(fmt.Errorf("%.200q: expected a DN such as ou=people,dc=example,dc=com", text), text)
	}

	return nil
}

func readAttribute(l *keyword.Line) (string, error) {
	text, err := l.Text()
	if ok, _ := regexp.MatchString(`^[A-Za-z][A-Za-z0-9-]*$`, text); err == nil && !ok {
		err = fmt.Errorf("%.200q: expected the name of an attribute, such as uid", text)
	}
	return text, err
}

// notLiteral matches a value in single quotes, or a variable that is not defined.
var notLiteral = lazy.Compile(`=('[^()]*'|\$\{?\w+\}?)\)`)

func readFilter(l *keyword.Line) (string, error) {
	text, err := l.Text()
	if _, wrong := ldap.CompileFilter(text); err == nil && wrong != nil {
		err = fmt.Errorf(`%.200q: expected a filter in quotes, such as "(objectClass=person)"`, text)
	} else if value := notLiteral.FindString(text); value != "" && strings.Contains(text, "(!") {
		l.Warn("%.60q: LDAP takes quotes and $ as part of the value: remove them, or write \\27 and \\24",
			value[1:len(value)-1])
	}

	return text, err
}

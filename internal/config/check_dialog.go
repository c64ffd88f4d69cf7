package config

import (
	"errors"
	"fmt"
	"regexp"
	resyntax "regexp/syntax"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// warnDialog warns if a protocol check tests less than its block says, or can never pass.
func (b *Builder) warnDialog(s *syntax.Statement, d *checker.Dialog) {
	for _, reason := range []string{unusedInDialog(d), unsendableRequest(d), unmatchableReceive(d)} {
		if reason != "" {
			b.Add(s.Advise(reason))
		}
	}
}

// unusedInDialog names the keywords that are set but have no effect, or returns "".
func unusedInDialog(d *checker.Dialog) string {
	set := map[string]bool{
		"login":       d.User != "",
		"passwd":      d.Password != "",
		"passwd_file": d.PasswordFile != "",
		"database":    d.Database != "",
		"request":     d.Request != "",
		"receive":     d.Receive != "",
		"tls":         d.TLS,
	}

	keywords, when := unusedKeywords(d)
	unused := slices.DeleteFunc(strings.Fields(keywords), func(k string) bool { return !set[k] })
	if len(unused) == 0 {
		return ""
	}

	return fmt.Sprintf("%s, it ignores %s", when, strings.Join(unused, ", "))
}

// unusedKeywords returns the keywords that the check would ignore, and the circumstance that causes it.
func unusedKeywords(d *checker.Dialog) (keywords, when string) {
	switch {
	case d.Role != nil:
		return "request receive", "with a role"
	case d.Protocol == "mysql" && d.User == "":
		return "passwd passwd_file database request tls", "without a login"
	case d.Protocol == "mysql", d.Protocol == "pgsql":
		return "", ""
	case d.Protocol == "redis":
		if _, err := strconv.ParseUint(d.Database, 10, 31); err != nil {
			return "database", "since Redis numbers its databases"
		}
		return "", ""
	case d.Protocol == "simple":
		return "login passwd database", "in this protocol"
	}

	return "database request", "in this protocol"
}

func unsendableRequest(d *checker.Dialog) string {
	if d.Protocol == "redis" && strings.ContainsAny(d.Request, "\r\n") {
		return `request: expected one command, without \r or \n: every server will fail`
	}
	return ""
}

// unmatchableReceive returns why no answer can match, or "".
func unmatchableReceive(d *checker.Dialog) string {
	if d.Role != nil {
		return ""
	}

	wanted, err := regexp.Compile(d.Receive)
	if bad := (*resyntax.Error)(nil); errors.As(err, &bad) {
		return fmt.Sprintf("receive %q: expected a regular expression (%s): every server will fail",
			d.Receive, bad.Code)
	}

	switch {
	case err != nil || wanted.MatchString(""):
	case d.Protocol == "ldap":
		return "receive: this protocol has no answer to match: every server will fail"
	case d.Protocol == "mysql" && d.User == "":
		return "receive needs a login and a request: every server will fail"
	case (d.Protocol == "mysql" || d.Protocol == "pgsql") && d.Request == "":
		return "receive needs a request: every server will fail"
	}

	return ""
}

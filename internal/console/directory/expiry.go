package directory

import (
	"slices"
	"strconv"
	"strings"
	"time"

	ber "github.com/go-asn1-ber/asn1-ber"
	"github.com/go-ldap/ldap/v3"
)

// accountEnds has the attributes by which directories end an account. A lock after failed logins is not among them: a
// stranger could cause it, and so revoke a user's tokens.
var accountEnds = []struct {
	attribute string
	ended     func(value string, now time.Time) bool
}{
	{"accountExpires", func(v string, now time.Time) bool { // Active Directory: in 100 ns since 1601
		const secondsTo1970 = 11_644_473_600
		n, _ := strconv.ParseInt(v, 10, 64)
		return n > 0 && n/1e7-secondsTo1970 <= now.Unix()
	}},
	{"shadowExpire", func(v string, now time.Time) bool { // shadow(5): in days since 1970
		n, _ := strconv.ParseInt(v, 10, 64)
		return n > 0 && n <= now.Unix()/86400
	}},
	{"pwdAccountLockedTime", func(v string, _ time.Time) bool { return strings.HasPrefix(v, "000001010000") }}, // slapo-ppolicy(5): for good
	{"pwdEndTime", isPast},
	{"krbPrincipalExpiration", isPast},  // FreeIPA and MIT Kerberos
	{"nsAccountLock", isTrue},           // FreeIPA and 389 Directory Server
	{"ds-pwp-account-disabled", isTrue}, // OpenDJ
	{"ds-pwp-account-expiration-time", isPast},
}

func isTrue(value string, _ time.Time) bool { return strings.EqualFold(value, "true") }

// isPast takes a GeneralizedTime. MIT Kerberos writes "never" as the start of 1970.
func isPast(value string, now time.Time) bool {
	t, err := ber.ParseGeneralizedTime([]byte(value))
	return err == nil && t.Unix() != 0 && !t.After(now)
}

// endedBy returns the attribute which says that an account has ended, or "".
func endedBy(e *ldap.Entry, now time.Time) string {
	for _, end := range accountEnds {
		hasEnded := func(value string) bool { return end.ended(value, now) }
		if slices.ContainsFunc(e.GetEqualFoldAttributeValues(end.attribute), hasEnded) {
			return end.attribute
		}
	}

	return ""
}

package proxy

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/certs"
)

func TestCertificatesInVerdict(t *testing.T) {
	for want, c := range map[string]certs.Status{
		"":                                   {State: certs.Valid},
		"critical certificate_expired":       {State: certs.Expired},
		"critical certificate_ending":        {State: certs.Ending},
		"critical certificate_not_yet_valid": {State: certs.Early},
		"critical certificate_missing":       {State: certs.Missing, Error: "refused"},
		"warning certificate_pending":        {State: certs.Missing},
		"warning certificate_expiring":       {State: certs.Expiring},
		"warning certificate_unusable":       {State: certs.Valid, File: "/a.pem", Error: "cut off"},
		"warning certificate_unsaved":        {State: certs.Valid, StoreError: "no space"},
		"warning renewal_fails":              {State: certs.Valid, Error: "refused"},

		"critical certificate_overdue, warning renewal_fails": {State: certs.Valid, Overdue: true, Error: "refused"},
	} {
		c.Names = []string{"a.example"}
		s := &Status{}
		got := []string{}
		judgeCertificate(s, &c)

		for _, p := range s.problems {
			got = append(got, fmt.Sprint(p.Level, " ", strings.TrimPrefix(string(p.Code), "proxy_")))
		}

		expect(t, "the problems", strings.Join(got, ", "), want)
	}
}

package certs

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/asn1"
	"fmt"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// transparencyLogs is the extension that only public authorities add (RFC 6962, Section 3.3). Their
// roots sign no site's certificate.
var transparencyLogs = asn1.ObjectIdentifier{1, 3, 6, 1, 4, 1, 11129, 2, 4, 2}

// A chain is the certificates that a server sends, its own first.
type chain []*x509.Certificate

func chainOf(pair *tls.Certificate) (all chain) {
	for _, der := range pair.Certificate {
		c, _ := x509.ParseCertificate(der) // parsePair has parsed it
		all = append(all, c)
	}
	return all
}

func selfIssued(c *x509.Certificate) bool { return bytes.Equal(c.RawIssuer, c.RawSubject) }

// issuerOf returns the certificate that has signed c and expires last, or nil. Clients take the
// intermediates in any order.
func (all chain) issuerOf(c *x509.Certificate) (issuer *x509.Certificate) {
	for _, other := range all[1:] {
		if other.CheckSignature(c.SignatureAlgorithm, c.RawTBSCertificate, c.Signature) == nil &&
			(issuer == nil || other.NotAfter.After(issuer.NotAfter)) {
			issuer = other
		}
	}

	return issuer
}

// fault says what is wrong with the chain whichever roots clients have, or returns "".
func (all chain) fault(now time.Time) string {
	leaf := all[0]
	public := false
	for _, e := range leaf.Extensions {
		public = public || e.Id.Equal(transparencyLogs)
	}

	switch issuer := all.issuerOf(leaf); {
	case selfIssued(leaf):
	case issuer == nil && len(all) > 1:
		return fmt.Sprintf("the intermediate %q has not issued the first certificate: expected %q",
			all[1].Subject.CommonName, leaf.Issuer.CommonName)
	case issuer == nil && public:
		return fmt.Sprintf("the chain lacks the intermediate %q", leaf.Issuer.CommonName)
	case issuer != nil && !selfIssued(issuer) && now.After(issuer.NotAfter):
		return fmt.Sprintf("the intermediate %q expired on %s", issuer.Subject.CommonName, Date(issuer.NotAfter))
	}

	return ""
}

// gap names the issuer that neither the chain nor the roots have, or returns "". Nil roots are the system's.
func (all chain) gap(roots *x509.CertPool) string {
	var path chain
	for c := all[0]; c != nil && !slices.Contains(path, c); c = all.issuerOf(c) {
		options := x509.VerifyOptions{
			Roots:       roots,
			CurrentTime: renewalTime(c),
			KeyUsages:   []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
		}

		if _, err := c.Verify(options); err == nil || selfIssued(c) {
			return ""
		}

		path = append(path, c)
	}

	return fmt.Sprintf("the issuer %q is neither in the chain nor a root of this machine: append its certificate",
		path[len(path)-1].Issuer.CommonName)
}

// ChainWarnings returns a warning for each file whose chain clients may refuse.
func (c *Config) ChainWarnings(now time.Time) (warnings []syntax.Finding) {
	for _, f := range c.files {
		all := chainOf(f.slot.Load())
		reason := all.fault(now)
		if reason == "" {
			reason = all.gap(nil)
		}

		if reason != "" {
			warnings = append(warnings, syntax.Finding{
				At:       f.at,
				Severity: syntax.Warning,
				Advice:   true,
				Reason:   "certificate " + f.File + ": " + reason,
			})
		}
	}

	return warnings
}

package config

import (
	"fmt"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// An sslBuild holds the values of the SSL block.
type sslBuild struct {
	password, ca, certificate, key string
}

var sslKeywords = keyword.Table[Builder]{
	parse.Row("password", "the password of the key", sslWord(func(b *Builder) *string { return &b.ssl.password })),
	parse.Row("ca", "SSL_GET fails unless this CA has signed the server's certificate; keepalived verifies nothing",
		func(b *Builder, s *syntax.Statement) {
			sslWord(func(b *Builder) *string { return &b.ssl.ca })(b, s)
			b.Note(s,
				"each SSL_GET verifies the server's certificate with this CA, which keepalived does "+
					"not: to accept any certificate, remove this line")
		}),
	parse.Row("certificate", "", sslWord(func(b *Builder) *string { return &b.ssl.certificate })),
	parse.Row("key", "", sslWord(func(b *Builder) *string { return &b.ssl.key })),
}

// sslWord returns a readFunc that stores a value of the SSL block. It warns, as keepalived does, if the keyword is
// repeated.
func sslWord(at func(*Builder) *string) readFunc {
	return func(b *Builder, s *syntax.Statement) {
		if *at(b) != "" {
			b.Warn(s.At, s.Keyword(), "it is set twice: this one counts")
		}
		parse.Text(at)(b, s)
	}
}

// readSSL reads an SSL block. A second block replaces the first.
func (b *Builder) readSSL(s *syntax.Statement) {
	if b.sslAt != (syntax.Position{}) {
		b.Warn(s.At, s.Keyword(), "it is also defined at %s:%d: this one counts", b.sslAt.File, b.sslAt.Line)
	}
	b.ssl = sslBuild{}
	b.sslAt = s.At
	parse.Block(b, "SSL", sslKeywords, s)
}

// tls loads the certificates that the SSL block names. It returns nil if there is no such block, or on an error, which
// it reports once.
func (b *Builder) tls() *checker.TLS {
	if b.ssl == (sslBuild{}) {
		return nil
	}

	t, err := checker.LoadTLS(b.ssl.key, b.ssl.certificate, b.ssl.ca, b.ssl.password)
	if err != nil {
		if !b.sslReported {
			b.sslReported = true
			b.Findings = append(b.Findings, syntax.Finding{
				Severity: syntax.Error,
				Keyword:  "SSL",
				At:       syntax.Position{File: b.Config.File, Line: 1},
				Reason:   fmt.Sprint(err),
			})
		}

		return nil
	}

	return t
}

package proxyconf

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// tcpKeywords are the keywords that mean something without HTTP.
var tcpKeywords = []string{"mode", "listen", "certificate", "pool", "allow", "deny", "limit", "exclusive", "timeout", "tunnel_timeout", "source", "host"}

var modeRow = keyword.Of("mode", "http|tcp",
	"With `tcp`, whole connections go to the pool, or are closed if there is none. The site's names match the name in a TLS ClientHello, "+
		"and `*` also takes what is not TLS. TLS passes through, unless `listen` has `tls`. The address may also have HTTPS sites. "+
		"`limit` counts connections. The site may have only `"+strings.Join(tcpKeywords[1:], "`, `")+"`. Default: http",
	func(l *line) (bool, error) {
		words, err := values(l, 1, 1, "http or tcp")
		if err != nil {
			return false, err
		}
		return choice(words[0], []string{"http", "tcp"}, map[string]bool{"http": false, "tcp": true})
	}, func(b *block) *bool { return &b.site.TCP })

// checkTCP checks a site with mode tcp, once its block is read.
func (f *file) checkTCP(l *line, s *model.Site) {
	f.refuseHTTP(l.Statement().Block)
	if len(s.Listen) == 0 {
		f.errorf(s.At, "site", "mode tcp has no default port: add listen")
	}
	if !slices.ContainsFunc(s.Hosts, func(name string) bool { return strings.ContainsAny(name, "*.") }) {
		l.Warn("it gets only TLS clients that ask for %s: add the name * to take all connections", s.Hosts[0])
	}
}

func (f *file) refuseHTTP(block []syntax.Statement) {
	for i := range block {
		if s := &block[i]; slices.Contains(tcpKeywords, s.Keyword()) {
			f.refuseHTTP(s.Block)
		} else {
			f.errorf(s.At, s.Keyword(), "mode tcp reads no HTTP: expected one of %s",
				strings.Join(tcpKeywords[1:], " "))
		}
	}
}

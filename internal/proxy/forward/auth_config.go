package forward

import (
	"fmt"
	"log/slog"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/htpasswd"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// authConfig has what the guards basic_auth and auth_request need.
type authConfig struct {
	verifier *htpasswd.Verifier // nil without basic_auth
	basic    map[*model.BasicAuth]basicGuard
	uris     map[*model.AuthRequest]route.Template
	warnings []syntax.Finding
}

type basicGuard struct {
	users     *htpasswd.List // shared by the guards with the same file and users
	challenge []string
}

// Warnings returns what is wrong with the password files. These problems don't prevent a start,
// because the files may change at any time. c may be nil.
func (c *Config) Warnings() []syntax.Finding {
	if c == nil {
		return nil
	}
	return c.auth.warnings
}

// prepare compiles the guards of all sites and rules.
func (a *authConfig) prepare(c *model.Config, log *slog.Logger) (bad model.FileErrors) {
	a.basic = map[*model.BasicAuth]basicGuard{}
	a.uris = map[*model.AuthRequest]route.Template{}

	lists := map[string]*htpasswd.List{}
	add := func(at syntax.Position, g *model.Guards) {
		if g.BasicAuth != nil {
			a.addBasic(at, g.BasicAuth, lists, log)
		}

		if g.AuthRequest != nil {
			uri, err := route.ParseURITemplate(g.AuthRequest.URI)
			if err != nil {
				bad = append(bad, model.FileError{At: at, Err: err})
			}
			a.uris[g.AuthRequest] = uri
		}
	}

	for i := range c.Sites {
		site := &c.Sites[i]
		add(site.At, &site.Guards)
		for j := range site.Rules {
			add(site.Rules[j].At, &site.Rules[j].Guards)
		}
	}

	if len(lists) > 0 {
		a.verifier = htpasswd.NewVerifier()
	}

	return bad
}

// addBasic compiles a basic_auth guard. lists has the lists of users that earlier guards have read.
func (a *authConfig) addBasic(
	at syntax.Position, b *model.BasicAuth, lists map[string]*htpasswd.List, log *slog.Logger,
) {
	key := fmt.Sprintf("%q%q", b.File, b.Users)
	if lists[key] == nil {
		lists[key] = htpasswd.NewList(b, func(err error) { log.Warn("basic_auth", "error", err) })
		for _, err := range lists[key].Problems() {
			a.warnings = append(a.warnings, syntax.Finding{
				At:       at,
				Severity: syntax.Warning,
				Advice:   true,
				Keyword:  "basic_auth",
				Reason:   err.Error(),
			})
		}
	}

	realm := strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(b.Realm)
	a.basic[b] = basicGuard{users: lists[key], challenge: []string{`Basic realm="` + realm + `"`}}
}

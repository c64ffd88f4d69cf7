package proxyconf

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/proxy/htpasswd"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

var authRows = keyword.Table[block]{
	{
		Name:   "basic_auth",
		Values: "REALM [FILE] [{ ... }]",
		Read:   readBasicAuth,
		Inner:  userTable.Entries,
		Help:   "Clients without a user's password get 401. FILE is as `htpasswd` writes it, and its changes count without a reload",
	},
	{
		Name:   "auth_request",
		Values: "PATH",
		Read:   readAuthRequest,
		Help: "First sends a GET for this template through the site's rules, with the request's headers and the label `internal`. " +
			"2xx admits the request, 401 and 403 refuse it, and all else gives 500. `{auth.NAME}` is a header of the answer",
	},
}

var userTable = strict(keyword.Table[model.BasicAuth]{{
	Name:    "user",
	Values:  `NAME password "HASH"`,
	Repeats: true,
	Read:    readUser,
	Help:    "A user besides those of the file. Hashes are bcrypt, `$apr1$`, `$1$`, `$5$`, `$6$`, `{SHA}`, `{SSHA}` or `{PLAIN}`",
}})

func readBasicAuth(b *block, l *line) error {
	const usage = `a realm, and a file or a block of users; put " around a realm with blanks`
	words, err := values(l, 1, 2, usage)
	switch {
	case err != nil:
		return err
	case len(words) == 1 && len(l.Statement().Block) == 0:
		return errors.New("expected " + usage)
	case b.Guards.BasicAuth != nil:
		return errTwice
	case !httpguts.ValidHeaderFieldValue(words[0]):
		return fmt.Errorf("%q: expected no control characters", words[0])
	}

	b.Guards.BasicAuth = &model.BasicAuth{Realm: words[0]}
	if len(words) == 2 {
		b.Guards.BasicAuth.File, err = absolutePath(words[1])
	}
	if l.Statement().HasBlock {
		keyword.ReadBlock(l, userTable, b.Guards.BasicAuth)
	}

	return err
}

// readUser quotes no word in its errors, because any of them may be a password.
func readUser(a *model.BasicAuth, l *line) error {
	words := l.Statement().Values()
	switch {
	case len(words) != 3 || words[1] != "password":
		return errors.New(`expected NAME password "HASH"`)
	case words[0] == "" || strings.Contains(words[0], ":"):
		return errors.New("expected a name without a colon")
	case slices.ContainsFunc(a.Users, func(u model.User) bool { return u.Name == words[0] }):
		return errors.New("the block already has a user with this name")
	}

	a.Users = append(a.Users, model.User{Name: words[0], Hash: words[2]})
	return htpasswd.Check(words[2])
}

func readAuthRequest(b *block, l *line) error {
	uri, err := oneTemplate(l)
	switch {
	case err != nil:
		return err
	case uri[0] != '/' || strings.ContainsAny(string(uri), " \t#"):
		return fmt.Errorf("%q: expected a path of this site, such as /oauth2/auth", uri)
	case b.Guards.AuthRequest != nil:
		return errTwice
	}

	b.Guards.AuthRequest = &model.AuthRequest{URI: uri}
	return nil
}

func (p *printer) auth(g *model.Guards) {
	if a := g.BasicAuth; a != nil {
		p.lineOrBlock("basic_auth", appendIf([]string{a.Realm}, a.File != "", a.File), func() {
			for _, u := range a.Users {
				p.line("user", u.Name, "password", u.Hash)
			}
		})
	}

	if g.AuthRequest != nil {
		p.line("auth_request", string(g.AuthRequest.URI))
	}
}

// withoutUsers returns guards that anybody may see.
func withoutUsers(g model.Guards) *model.Guards {
	if a := g.BasicAuth; a != nil {
		g.BasicAuth = &model.BasicAuth{Realm: a.Realm, File: a.File}
	}
	return &g
}

package nginx

import (
	"cmp"
	"errors"
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// guards translates the guards of the scope's location. It returns false if it can't.
func (sv *server) guards(s *scope, g *model.Guards) bool {
	set := &s.at.settings
	ok := access(set.lists["allow"], g)
	ok = sv.knowsClient(set) && ok
	for name, translate := range map[string]func(*scope, *directive, *model.Guards) error{"auth_basic": sv.basicAuth, "auth_request": authRequest} {
		if d := set.use(name); d != nil && d.arg(0) != "off" {
			if err := translate(s, d, g); err != nil {
				d.Close("%v", err)
				ok = false
			}
		}
	}

	if set.satisfiesAny(g) && g.BasicAuth != nil && g.AuthRequest != nil {
		set.use("satisfy").Close("Drover demands both the password and the server's consent")
		return false
	}

	return ok
}

func (sv *server) basicAuth(s *scope, d *directive, g *model.Guards) error {
	realm, err := s.expand(d.arg(0))
	file, bad := s.expand(s.at.settings.use("auth_basic_user_file").arg(0))
	realmText, realmRest := literal(realm)
	fileText, fileRest := literal(file)
	if errors.Join(err, bad) != nil || realmRest+fileRest != "" || fileText == "" {
		return errors.New("expected a realm and an auth_basic_user_file, both without variables")
	}

	if realmText != "off" {
		g.BasicAuth = &model.BasicAuth{Realm: realmText, File: sv.path(fileText)}
	}

	return nil
}

func authRequest(_ *scope, d *directive, g *model.Guards) error {
	if !strings.HasPrefix(d.arg(0), "/") || strings.ContainsAny(d.arg(0), "$?{") {
		return errors.New("expected a path, without variables or a query")
	}
	g.AuthRequest = &model.AuthRequest{URI: model.Template(d.arg(0))}
	return nil
}

// fromAnswer returns the value that an auth_request_set gives a variable. The value stays when the request moves to
// another location.
func (s *scope) fromAnswer(name string) (value model.Template, found bool) {
	setsOther := func(d *directive) bool { return variableName(d.arg(0)) != name }
	lines := slices.DeleteFunc(slices.Clone(s.at.settings.lists["auth_request_set"]), setsOther)

	// The answer to another question would replace the value.
	asksItself := cmp.Or(s.at.settings.one["auth_request"].arg(0), "off") != "off"
	if len(lines) == 0 && (!asksItself || s.at.kind == "@" && len(s.questions) == 1) {
		lines = slices.DeleteFunc(slices.Clone(s.answers), setsOther)
	}

	for _, d := range lines {
		header, ok := strings.CutPrefix(variableName(d.arg(1)), "upstream_http_")
		own := model.Template("{auth." + strings.ReplaceAll(header, "_", "-") + "}")

		isHeader := ok && header != "" && variable.FindString(d.arg(1)) == d.arg(1)
		if !isHeader || found && own != value {
			return "", false
		}

		d.Translate()
		value = own
		found = true
	}

	return value, found
}

// satisfiesAny reports whether a client needs either an allowed address or authentication.
func (s *settings) satisfiesAny(g *model.Guards) bool {
	return s.use("satisfy").arg(0) == "any" && (g.BasicAuth != nil || g.AuthRequest != nil)
}

// satisfy returns a location's rule, or with "satisfy any" one for the allowed addresses and one for the others.
func (s *settings) satisfy(r model.Rule) []model.Rule {
	if !s.satisfiesAny(&r.Guards) {
		return []model.Rule{r}
	}

	r.Guards.Allow = nil
	r.Guards.Deny = nil

	allowed := allowedBy(s.lists["allow"])
	if allowed == nil {
		return []model.Rule{r}
	}

	inside := r
	inside.When = append([]model.Condition{{On: model.Source, Networks: allowed}}, r.When...)
	inside.Guards.BasicAuth = nil
	inside.Guards.AuthRequest = nil

	return []model.Rule{inside, r}
}

// allowedBy returns the networks for which an allow line is the first match.
func allowedBy(list []*directive) []netip.Prefix {
	var g model.Guards
	denyAll := &directive{Line: &convert.Line{}, name: "deny", args: []string{"all"}}
	access(append(slices.Clip(list), denyAll), &g)

	if g.Allow != nil || slices.Equal(g.Deny, convert.Everyone) {
		return g.Allow
	}

	return except(g.Deny)
}

package console

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/net/control"
)

const (
	tokenPrefix  = "drover_" // for secret scanners
	longestToken = 366       // days
)

func (c *Console) tokenRoutes() []control.Route {
	return []control.Route{
		control.Typed(control.Op{
			Pattern: "GET /console/tokens",
			Name:    "listTokens",
			Role:    control.Administrator,
			Summary: "List the API tokens",
		}, c.listTokens),
		control.Typed(control.Op{
			Pattern: "POST /console/tokens",
			Name:    "createToken",
			Role:    control.Administrator,
			Summary: "Create an API token",
		}, c.createToken),
		control.Typed(control.Op{
			Pattern: "DELETE /console/tokens",
			Name:    "revokeToken",
			Role:    control.Administrator,
			Summary: "Revoke an API token",
		}, c.revokeToken),
	}
}

// A Token lets a program use the director's API.
type Token struct {
	Name     string       `json:"name"`
	Role     control.Role `json:"role"`
	Paths    []string     `json:"paths,omitempty"` // absent: all that the role allows
	By       string       `json:"by"`              // the user who created it
	ByID     string       `json:"by_id,omitempty"` // that user's ID in the directory
	Expires  time.Time    `json:"expires"`
	LastUsed Use          `json:"last_used,omitzero"` // to the minute
}

func (c *Console) tokenCaller(v *visit, secret string) (none control.Caller, _ *control.Error) {
	key := digest(secret)
	now := c.now()
	path := v.r.URL.EscapedPath()
	t, ok := c.store.read().Tokens[key]
	switch {
	case !ok:
		return none, control.Refuse(http.StatusUnauthorized, "the token is wrong, or was revoked")
	case !now.Before(t.Expires):
		return none, control.Refuse(http.StatusUnauthorized, "the token expired on "+t.Expires.Format(time.DateOnly)+": create a new one")
	case isMember(t.By) && c.confirmedRole(t.ByID) < t.Role:
		return none, control.Refuse(http.StatusUnauthorized, "the directory has not confirmed the role of "+t.By+", who created the token")
	case path != "/metrics" && !strings.HasPrefix(path, "/v1/"):
		return none, control.Refuse(http.StatusForbidden, "tokens work only for /v1/ and /metrics")
	case len(t.Paths) > 0 && !slices.Contains(t.Paths, path):
		return none, control.Refuse(http.StatusForbidden, "this token works only for "+strings.Join(t.Paths, ", "))
	}

	if now.Sub(t.LastUsed.Time) >= time.Minute {
		t.LastUsed = Use{now, v.from.String()}
		_ = c.store.note(func(a *accounts) error { // it returns only this function's error
			if _, ok := a.Tokens[key]; ok {
				a.Tokens[key] = t
			}
			return nil
		})
	}

	return control.Caller{Name: "token:" + t.Name, From: v.from.String(), Role: t.Role}, nil
}

func (c *Console) listTokens(context.Context, control.None) ([]Token, error) {
	return slices.SortedFunc(maps.Values(c.store.read().Tokens), func(a, b Token) int {
		return cmp.Compare(a.Name, b.Name)
	}), nil
}

// A NewToken is a token to create.
type NewToken struct {
	Name  string       `json:"name"`
	Role  control.Role `json:"role"`
	Paths []string     `json:"paths,omitempty"`                         // limits it to these, such as /metrics or /v1/drain
	Days  int          `json:"days" jsonschema:"minimum=1,maximum=366"` // until it expires
}

func (t NewToken) check() error {
	if t.Days < 1 || t.Days > longestToken {
		return control.Invalid("days", "days %d: expected 1 to %d", t.Days, longestToken)
	}

	var described struct{ Paths map[string]struct{} }
	if err := json.Unmarshal([]byte(api.Description), &described); err != nil {
		return err
	}

	for _, path := range t.Paths {
		if _, ok := described.Paths[path]; !ok {
			return control.Invalid("paths", "path %.64q: expected one of the API, such as /metrics or /v1/drain", path)
		}
	}

	return cmp.Or(checkName("name", t.Name), checkRole(t.Role))
}

// A CreatedToken is a new API token with its secret. No later response contains the secret.
type CreatedToken struct {
	Token
	Secret string `json:"secret"` // send it as "Authorization: Bearer SECRET"
}

func (c *Console) createToken(ctx context.Context, in NewToken) (CreatedToken, error) {
	if err := in.check(); err != nil {
		return CreatedToken{}, err
	}

	slices.Sort(in.Paths)
	t := CreatedToken{Secret: tokenPrefix + rand.Text(), Token: Token{
		Name:    in.Name,
		Role:    in.Role,
		Paths:   slices.Compact(in.Paths),
		By:      control.CallerOf(ctx).Name,
		Expires: c.now().AddDate(0, 0, in.Days),
	}}

	t.ByID = c.store.read().memberID(t.By)
	control.Did(ctx, "created the token %s with the role %s", t.Name, t.Role)

	return t, c.administer(ctx, func(a *accounts) error {
		err := checkRoom(t.Name, a.tokenKey(t.Name) != "", len(a.Tokens))
		a.Tokens[digest(t.Secret)] = t.Token
		return err
	})
}

func (c *Console) revokeToken(ctx context.Context, q nameQuery) (none control.None, err error) {
	return none, c.administer(ctx, func(a *accounts) error {
		key := a.tokenKey(q.Name)
		if key == "" {
			return control.NotFound("name", "there is no token %.64q", q.Name)
		}

		delete(a.Tokens, key)
		control.Did(ctx, "revoked the token %s", q.Name)
		return nil
	})
}

func (a *accounts) tokenKey(name string) string {
	for key, t := range a.Tokens {
		if t.Name == name {
			return key
		}
	}
	return ""
}

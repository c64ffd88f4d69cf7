package deploy

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/deploy/site"
)

func TestNotes(t *testing.T) {
	// moveStore makes rs12 the new store, with these further roles.
	moveStore := func(days *int, roles ...site.Role) func(*Run) {
		return func(r *Run) {
			r.before.Machines = []site.Machine{{Name: "old", Roles: []site.Role{site.Backup}}}
			r.Site.AppendOnly = days
			r.Site.Machines[1].Roles = append(roles, site.Backup)
		}
	}

	for name, row := range map[string]struct {
		edit func(*Run)
		want string
	}{
		"closed": {func(*Run) {}, ""},
		"open":   {func(r *Run) { r.Site.Closed = false }, "other_ports closed"},
		"a database": {func(r *Run) {
			r.Site.Closed = false
			r.Site.WriterVIP = address(101)
		}, "3306,other_ports closed"},
		"older HTTPS":                {func(r *Run) { r.before.HTTPS = "acme" }, "CDN"},
		"closed HTTPS":               {func(r *Run) { r.before = r.Site }, ""},
		"another store":              {moveStore(nil, site.Web, site.Database), "rs12 is not append-only,append_only 30d"},
		"another store, append-only": {moveStore(new(30)), ""},
		"a store that serves":        {moveStore(new(30), site.Web, site.Database), "rs12 stores the backups"},
		"append-only is off":         {moveStore(new(0), site.Web, site.Database), ""},
		"a line with @ID":            {func(r *Run) { r.Site.Conditional = []string{"site.conf:7"} }, "site.conf:7"},
		"a removal":                  {func(r *Run) { r.leaving = []*contact{{}} }, "drover deploy rotate,drover deploy rotate"},
	} {
		r := &Run{}
		r.Site, r.Facts = running(11, 12)
		r.Site.Closed = true
		r.Site.HTTPS = "acme"
		r.Site.Machines[0].Roles = []site.Role{site.Director}
		row.edit(r)

		text := fmt.Sprint(r.notes(), r.addresses())
		if got := regexp.MustCompile(`site\.conf:7|3306|other_ports closed|CDN|\w+ is not append-only|append_only 30d|\w+ stores the backups|drover deploy rotate`).FindAllString(text, -1); strings.Join(got, ",") != row.want {
			t.Errorf("%s: got %s", name, text)
		}
	}
}

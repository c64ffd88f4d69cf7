package config

import (
	"cmp"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// The defaults of a MYSQL_CHECK with a role. `drover mariadb init` creates this account and this file.
const (
	roleLogin        = checker.RoleLogin
	rolePasswordFile = "/etc/drover/mariadb-check.secret"
	roleAdminPort    = 3307
	roleMaxLag       = 5 * time.Second
)

var mysqlKeywords = allOnce(slices.Concat(roleRows, dialogKeywords))

var roleRows = keyword.Table[Builder]{
	parse.Row("role",
		"Drover's own: writer or reader. With writer, only the primary of drover mariadb passes. With reader, "+
			"the replicas within max_lag pass, or the primary if there is no such replica",
		readRole),
	parse.Row("max_lag", "Drover's own: seconds that a reader may be behind; default 5",
		ownDuration(time.Second, func(b *Builder) **time.Duration { return &b.check.maxLag })),
	parse.Row("max_wait",
		"Drover's own: seconds that new connections wait for a writer before they are refused; default 20",
		ownDuration(0, func(b *Builder) **time.Duration { return &b.check.maxWait })),
	parse.Row("admin_port",
		"Drover's own: the port that a check with a role uses while clients use up max_connections; default 3307",
		parse.Int(1, 65535, func(b *Builder) *int { return &b.check.adminPort })),
	parse.Row("passwd_file", "Drover's own: a file with the password; with a role, "+rolePasswordFile+" by default",
		parse.Text(func(b *Builder) *string { return &b.check.Dialog.PasswordFile })),
}

func readRole(b *Builder, s *syntax.Statement) {
	role := b.Text(s)
	if role != "writer" && role != "reader" {
		b.Errorf(s, "%q: expected writer or reader; using writer", role)
	}
	b.check.Dialog.Role = &checker.Role{Writer: role != "reader"}
}

// finishRole applies the defaults to a check with a database role. Its server gets no clients before the first check
// has passed. After a failure it stays in the pool with weight 0, so that its connections can finish or be reset.
func finishRole(c *checkBuild, check *checker.Check, r *realBuild, v *virtualBuild) {
	d := check.Dialog
	d.Role.Group = v.Name
	d.Role.MaxLag = *cmp.Or(c.maxLag, new(roleMaxLag))
	d.Role.AdminPort = uint16(cmp.Or(c.adminPort, roleAdminPort))
	d.Role.MaxWait = c.maxWait
	d.User = cmp.Or(d.User, roleLogin)

	if d.Password == "" {
		d.PasswordFile = cmp.Or(d.PasswordFile, rolePasswordFile)
	}

	check.RetryDelay = min(check.RetryDelay, check.Delay) // a dead primary must not stay in the pool beside its successor
	check.StartDown = true
	r.Inhibit = true
}

// HasRole reports whether a check picks this server by its role in a database cluster.
func (r *RealServer) HasRole() bool {
	for i := range r.Checks {
		if r.Checks[i].Role() != nil {
			return true
		}
	}
	return false
}

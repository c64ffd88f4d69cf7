package mariadb

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/compare"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/internal/text/glob"
)

// An image describes an SQL dump of all data of a server.
type image struct {
	position gtid.List
	lacksXA  bool // an XA transaction may have been prepared, whose rows are before the position but not in the dump
	manifest compare.Manifest
	exact    bool // the dump fails if a load would not give the same data

	lockedRows spool // while the dump runs
}

// copyPrimary dumps all data of p into the spool, and describes that data in the image's manifest.
func (c *Cluster) copyPrimary(ctx context.Context, p *server, to spool) (i image, err error) {
	i.exact = true
	err = to.fill(func(w io.Writer) error {
		return awaitXA(ctx, func() error { return c.dump(ctx, p, &i, w) }) // it finds them before it writes
	})
	return i, err
}

// scope returns what a comparison of the given servers covers.
func (c *Cluster) scope(ctx context.Context, l servers) (compare.Scope, error) {
	login, err := c.self.One(ctx, "SELECT CURRENT_USER() name")
	return compare.Scope{
		MySQL: c.self.uuid != "", Schemas: session.UserSchemas, Login: login["name"], Start: time.Now(), Skip: c.config.skips,
		Mixed: slices.ContainsFunc(l, func(s *server) bool { return s.Version.Series() != l[0].Version.Series() }),
	}, err
}

func (c *Config) skips(o compare.Object) bool { return matches(c.VerifySkip, o.Path()) }

func matches(patterns []glob.Pattern, name string) bool {
	return slices.ContainsFunc(patterns, func(p glob.Pattern) bool { return p.Match(name) })
}

// checkCopy returns an error unless the local server has exactly the data of the manifest.
func (c *Cluster) checkCopy(ctx context.Context, m *compare.Manifest) error {
	c.meter.Begin("comparing the copy", 0, "tables")
	return c.aside(ctx, c.self, func(s *server) error {
		var found []compare.Finding
		err := s.Exec(ctx, compare.Settings)
		if err == nil {
			found, err = m.Check(ctx, s.Session, c.meter.Set)
		}
		if err != nil {
			return fmt.Errorf("compare the copy: %w", err)
		}
		if len(found) > 0 {
			c.notify("If a table or an account was changed during the copy, try again. To accept a difference, add verify_skip %q to drover.conf.", found[0].Path())
			return errors.New("the copy differs: " + summarize(found, len(found)))
		}
		return nil
	})
}

// summarize names the first of total findings.
func summarize(found []compare.Finding, total int) string {
	var texts []string
	for _, f := range found[:min(len(found), 3)] {
		texts = append(texts, f.String())
	}
	if more := total - len(texts); more > 0 {
		texts = append(texts, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(texts, "; ")
}

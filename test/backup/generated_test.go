package backup

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/schemas"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowGeneratedRestores restores generated databases through SQL, and as a data directory. An
// XA transaction is prepared during the backup. In some rounds the server has an account for a
// replica, so that the tables are filled in place.
func TestSlowGeneratedRestores(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newSite(t).startDatabase(1, either([]string{"--plugin-load-add=ha_archive;ha_blackhole"}, nil)...)
	schemas.Rounds(t, s.db.DB, nil, func(g *schemas.Generator) {
		g.Run("DROP USER IF EXISTS follower")
		if g.IntN(2) == 0 {
			g.Run("CREATE USER follower; GRANT REPLICATION SLAVE ON *.* TO follower")
		}

		before := schemas.Read(t, s.db.DB, false)
		commit := g.Prepare()
		s.run("full")
		commit()

		after := schemas.Read(t, s.db.DB, false)
		committed := mark()

		for _, name := range g.Databases[1+len(g.Databases)/3:] {
			g.Run("SET foreign_key_checks=0; DROP DATABASE `" + strings.ReplaceAll(name, "`", "``") + "`")
		}

		s.drover("restore", "--mariadb")
		before.Expect(t, "restored through SQL", schemas.Read(t, s.db.DB, false))
		s.db.Kill()
		s.drover("restore", "--mariadb", "--to", committed)
		must.NoError(t, s.db.Restart(t.Context()))
		after.Expect(t, "the restored data directory", schemas.Read(t, s.db.DB, false))
		s.sh("rm -rf repo db/.drover-restore-*")
	})
}

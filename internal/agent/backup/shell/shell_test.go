package shell

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/test/tier"
)

// week is what happens to a site, and the backup that follows it.
var week = []struct {
	files, sql string
	kind       catalog.Kind
}{
	{
		`mkdir a b; echo 1 >a/page; echo 2 >b/page; ln a/page hard; ln -s a soft; echo 3 >$'\xd6\xd0\nx'; touch access.log`,
		"CREATE DATABASE shop; USE shop; CREATE TABLE orders (n INT); INSERT orders " +
			"WITH RECURSIVE s(n) AS (SELECT 1 UNION ALL SELECT n+1 FROM s WHERE n<999) SELECT n FROM s; CREATE TABLE old (n INT)", catalog.Full,
	},
	{"echo 4 >>a/page; rm b/page", "UPDATE shop.orders SET n = n * 2", catalog.Incremental},
	{"chown 33 b; truncate -s 9M sparse", "CREATE TABLE shop.notes (t TEXT) ENGINE=MyISAM; INSERT shop.notes VALUES ('one'); DROP TABLE shop.old", catalog.Differential},
	{"rm soft; echo 5 >b/new", "INSERT INTO shop.orders VALUES (7)", catalog.Incremental},
}

func (s *site) live(engine string, backUp func(catalog.Kind)) {
	for _, day := range week {
		s.sh(www, day.files)
		_, err := s.db.SQL(s.Context(), strings.ReplaceAll(day.sql, "MyISAM", engine))
		s.must(err)
		backUp(day.kind)
	}

	out := s.restores()
	if got := strings.Join(regexp.MustCompile(`-(full|diff|incr)`).FindAllString(out, -1), ""); got != "-full-diff-incr" {
		s.Errorf("want the full, the differential and the last incremental backup unpacked:\n%s", out)
	}
}

func TestSlowOwn(t *testing.T) {
	tier.Slow(t)

	s := newSite(t, true)
	backUp := func(kind catalog.Kind) { s.script(string(kind)) }
	if !onMySQL {
		s.live("MyISAM", backUp)
		return
	}

	s.live("InnoDB", backUp)
	_, err := s.db.SQL(t.Context(), "ALTER TABLE shop.notes ENGINE=MyISAM")
	s.must(err)
	s.incomplete("incremental", "MyISAM table shop.notes is backed up without its rows")
}

func TestDrovers(t *testing.T) {
	s := newSite(t, true)
	drover, err := backup.Open(t.Context(), s.config, s.path("state"))
	s.must(err)
	defer drover.Close()

	s.live("MyISAM", func(kind catalog.Kind) {
		_, err := drover.Run(t.Context(), kind)
		s.must(err)
	})
}

func TestSlowRenamedAndDamaged(t *testing.T) {
	tier.Slow(t)

	s := newSite(t, false)
	s.sh(www, week[0].files+"; mkdir a/c")
	s.script("full")
	s.sh(www, "mv a/c c; mv a c/a; mv b a; mv c b")
	s.script("incremental")
	s.restores()

	s.sh("site/my backups", "printf X | dd conv=notrunc of=$(echo *-full/files.tar.zst)")
	out, err := s.try("restore", s.path("site/new"))
	if err == nil || !strings.Contains(out, "files.tar.zst: FAILED") {
		t.Errorf("restoring from a damaged base: %v\n%s", err, out)
	}
	if _, err := os.Stat(s.path("site/new")); err == nil {
		t.Error("something was restored")
	}
	if out := s.script("list"); strings.Count(out, "BROKEN") != 2 {
		t.Errorf("want both broken:\n%s", out)
	}
	if out := s.script("incremental"); !strings.Contains(out, "no good base") || !strings.HasSuffix(out, "-full") {
		t.Errorf("without a good base:\n%s", out)
	}

	s.restores()
}

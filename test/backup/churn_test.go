package backup

import (
	"testing"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/schemas"
	"github.com/drover-lvs/drover/test/tier"
)

func TestSlowBackupUnderChurn(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newShop(t)
	app := schemas.NewApplication(t, s.db.DB)
	app.Churn()

	for _, kind := range []string{"full", "incremental"} {
		s.run(kind)
		app.Report("the " + kind + " backup")
		s.drover("verify")
	}
}

// The session that is in the backup's way lets go only after a statement has passed that queued behind the backup.
func TestSlowBackupGivesWay(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	onlyOn(t, "MariaDB")

	s := newShop(t)
	s.sql("CREATE TABLE shop.imports (n INT) ENGINE=MyISAM; CREATE TABLE shop.cache (n INT)")

	importer := must.Get(s.db.DB.Conn(t.Context()))
	defer importer.Close()
	must.Get(importer.ExecContext(t.Context(), "LOCK TABLES shop.imports WRITE"))

	cmd, stdout, stderr := s.start("backup", "run", "--json")
	must.Eventually(t, "the backup to wait for its lock", func() bool {
		return s.sql("SELECT COUNT(*) FROM information_schema.processlist WHERE state='Waiting for backup lock'") == "1"
	})

	s.sql("SET STATEMENT lock_wait_timeout=30 FOR TRUNCATE shop.cache")
	must.Get(importer.ExecContext(t.Context(), "UNLOCK TABLES"))

	if err := cmd.Wait(); err != nil {
		t.Fatalf("%v\n%s", err, stderr)
	}
	says(t, stdout.String(), "copy began again, because the site's queries had to wait for a lock")
	s.drover("verify")
}

package deploy

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
)

func TestStatusNamesWhatOnlyTheOwnerDeletes(t *testing.T) {
	v := session()
	c := v.contacts[2]
	c.facts.Database = survey.Database{Databases: []string{"blog", "drover_old_1", "drover_copy_2"}, KeepsAllLogs: true}

	var s Status
	s.add(v.Site, c, "aside 99\t/var/backups/drover-deploy\naside 100\t/var/backups/drover-mariadb\n")

	v.contacts[3].facts.Database = survey.Database{KeepsAllLogs: true, LogsNeeded: true}
	s.addDatabaseGrowth(v.contacts[3])

	want := []string{
		"A restore has left drover_old_1, drover_copy_2 in the database. " + onlyCopy,
		"The binary logs on rs13 never expire: set binlog_expire_logs_seconds there.",
		"rs13 has 100 MiB in /var/backups/drover-mariadb. " + onlyCopy,
		"rs114 keeps all binary logs until the replicas and the backups have caught up, so its disk can fill.",
	}
	if diff := cmp.Diff(want, s.Notices); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestStatusNamesUnrotatedLogsOfItsOwnWebServers(t *testing.T) {
	v := session()
	director, web := v.contacts[0], v.contacts[2]

	var s Status
	s.add(v.Site, director, "unrotated\n")
	s.add(v.Site, web, "unrotated\n")

	web.facts.Applied.App = site.None
	s.addUnrotated(v.contacts[3])

	want := []string{"Nothing rotates the logs on rs13, so they can fill its disk: run drover deploy apply."}
	if diff := cmp.Diff(want, s.Notices); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestStatusNamesAFailedRotation(t *testing.T) {
	v := session()
	web := v.contacts[2]

	var s Status
	s.add(v.Site, web, "rotation-failed\n")

	want := "logrotate has failed on " + web.Name + ", so logs can fill its disk: see journalctl -u logrotate there."
	if !slices.Contains(s.Notices, want) {
		t.Errorf("the notices are %q, want %q", s.Notices, want)
	}
}

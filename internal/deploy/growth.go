package deploy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/deploy/site"
)

// largeAside is the size in MiB from which status names a folder with data that Drover has set aside.
const largeAside = 100

// asideScript prints the size and name of each such folder.
const asideScript = `du -sm /var/backups/drover-* 2>/dev/null | sed 's/^/aside /'
`

// rotationScript prints a line if logrotate's timer does not run, and one if its last run has failed. An owner who wants all
// logs has masked the timer.
const rotationScript = `systemctl is-active --quiet logrotate.timer || [ "$(systemctl is-enabled logrotate.timer)" = masked ] || echo unrotated
systemctl is-failed --quiet logrotate.service && echo rotation-failed
`

const onlyCopy = "Drover never deletes that, because it may be an only copy."

// addAside adds a notice if a line of du names a large folder.
func (s *Status) addAside(machine, line string) {
	var size int
	var folder string
	if _, err := fmt.Sscan(line, &size, &folder); err == nil && size >= largeAside {
		addOnce(&s.Notices, fmt.Sprintf("%s has %d MiB in %s. %s", machine, size, folder, onlyCopy))
	}
}

// addUnrotated adds a notice if a machine without logrotate's timer has a web server from deploy.
func (s *Status) addUnrotated(c *contact) {
	if c.Has(site.Web) && c.facts.Applied.App != site.None {
		addOnce(&s.Notices, "Nothing rotates the logs on "+c.Name+", so they can fill its disk: run drover deploy apply.")
	}
}

// addFailedRotation adds a notice that logrotate has failed, as it does with a second rule for one log.
func (s *Status) addFailedRotation(machine string) {
	addOnce(&s.Notices, "logrotate has failed on "+machine+", so logs can fill its disk: see journalctl -u logrotate there.")
}

// addDatabaseGrowth adds a notice for what grows in a database server until the owner acts.
func (s *Status) addDatabaseGrowth(c *contact) {
	aside := slices.DeleteFunc(slices.Clone(c.facts.Database.Databases), func(name string) bool {
		return !strings.HasPrefix(name, "drover_old_") && !strings.HasPrefix(name, "drover_copy_")
	})
	if len(aside) > 0 {
		addOnce(&s.Notices, fmt.Sprintf("A restore has left %s in the database. %s", strings.Join(aside, ", "), onlyCopy))
	}

	switch d := c.facts.Database; {
	case d.KeepsAllLogs && d.LogsNeeded:
		addOnce(&s.Notices, c.Name+" keeps all binary logs until the replicas and the backups have caught up, so its disk can fill.")
	case d.KeepsAllLogs:
		addOnce(&s.Notices, "The binary logs on "+c.Name+" never expire: set binlog_expire_logs_seconds there.")
	}
}

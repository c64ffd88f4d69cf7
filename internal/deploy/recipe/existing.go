package recipe

import (
	_ "embed"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// savedFolder has the originals of all that deploy changes on a running server.
const savedFolder = "/var/backups/drover-deploy"

// adoptScript finds and changes the database settings of an existing site. It is PHP, because that
// is on the server before Drover is.
//
//go:embed adopt.php
var adoptScript string

// writerGreets is a script that succeeds if a database answers PHP at an address.
const writerGreets = `php -n -r '$socket = fsockopen($argv[1], 3306, timeout: 5); exit($socket && fread($socket, 5) ? 0 : 1);' %v
`

// adopt returns the commands that run one step of adopt.php.
func (r *recipe) adopt(step string) string {
	arguments := shell.Quote(step, r.Engine(), r.Folder, r.From.String(), r.WriterVIP.String(), r.Subnet(), savedFolder)
	return "php -n -- " + arguments + " <<'END_OF_PHP'\n" + strings.TrimSpace(adoptScript) + "\nEND_OF_PHP\n"
}

// inspectSource stops the run before the first change if the existing site would not work on several servers.
func (r *recipe) inspectSource() plan.Task {
	return plan.Task{
		Title:  "save the web server's settings",
		Guard:  vars{"service": r.Service()}.script("source-guard.sh") + r.adopt("check"),
		Script: r.settingsScript("save-settings.sh"),
	}
}

// convertTables makes an existing database safe to replicate and to fail over.
func (r *recipe) convertTables() plan.Task {
	return plan.Task{Title: "convert MyISAM tables to InnoDB, and keep a dump", Show: true, Script: r.adopt("convert")}
}

// moveExisting points an existing site to the writer VIP. It comes after the directors, so the site works all the time.
func (r *recipe) moveExisting() plan.Plan {
	if !r.isSource(r.origin) {
		return nil
	}

	tasks := append(
		on(r.primary, plan.Task{
			Title:  "let the site's accounts log in from the other servers",
			Show:   true,
			Script: r.adopt("accounts"),
		}),
		on(r.origin,
			plan.Task{
				Title:  "wait for the writer VIP",
				Check:  true,
				Retry:  settleTime,
				Script: fmt.Sprintf(writerGreets, r.WriterVIP),
			},
			plan.Task{Title: "point the site to the writer VIP", Show: true, Script: r.adopt("move")},
		)...,
	)

	reload := plan.Task{Title: "clear PHP's cache", Script: reloadFPM() + r.reloadWeb()}
	return plan.Plan{
		{Title: "Move the site to the replicated database", Rolling: true, Tasks: tasks},
		r.syncFiles("Sync the new settings", "wait for the new settings"),
		{Title: "Reload the web servers", Tasks: append(each(r.Web, reload), on(r.origin, r.redirect(r.origin))...)},
	}
}

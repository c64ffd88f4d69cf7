package recipe

import (
	"fmt"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
)

// ProblemsScript returns a script that prints a line for each problem of a machine that the
// directors can't see. It runs without set -e. While a release or a rollback is switching, a server may serve either release.
func ProblemsScript(s site.Site, facts survey.Machines, m site.Machine, switching bool) string {
	r := newRecipe(s, facts)
	script := ":\n"
	expect := func(test, format string, args ...any) {
		script += test + " || echo " + quote(fmt.Sprintf(format, args...)) + "\n"
	}
	if m.Has(site.Backup) && !m.Has(site.Web) { // the directors ask only their servers
		expect(`[ "$(df --output=pcent `+storeFolder+` | tr -dc 0-9)" -lt 95 ]`, "the disk with the backups is nearly full: grow it, or keep fewer.")
	}

	if r.copiesBackups(m) {
		expect("systemctl --quiet is-active "+CopyUnit+".timer", "the timer that copies the backups is stopped: run drover deploy apply.")
		// A unit whose mount is missing does not count as failed.
		expect("! systemctl --quiet is-failed "+CopyUnit+" && find "+wire.CopyStamp+" -mmin -180 2>/dev/null | grep -q .",
			"the backups don't reach %s: see drover deploy logs drover.", r.BackupCopy)
	}

	if !m.Has(site.Web) || r.App == site.None {
		return script
	}

	if len(facts.OpenTokens(m.Name)) > 0 {
		return script + "echo " + quote("it has missed a release, and gets no visitors until it has caught up. If that lasts, run drover deploy apply.") + "\n"
	}

	for _, a := range r.Apps {
		if a.releases.Current > 0 && !switching {
			expect("grep -qswF "+a.DocumentRoot()+" "+r.virtualHost(m).File.Path,
				"release %d of %s is current, but visitors get another: run drover deploy apply.", a.releases.Current, a.Host)
		}
	}

	return script + PagesScript(s, m) + `(set -e; each_app page "$self")` + "\n"
}

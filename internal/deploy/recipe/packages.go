package recipe

import (
	"maps"
	"slices"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/text/lazy"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// findMissing sets $missing to the arguments that no installed package is or provides.
const findMissing = `missing=
installed=$(dpkg-query -W -f '${db:Status-Status} ${Package} ${Provides}\n' | sed -n 's/^installed//p' | tr ',\n' '  ')
for package; do
    case $installed in *" $package "*) ;; *) missing="$missing $package" ;; esac
done
`

// prepareApt defines apt_get. dpkg finishes an interrupted run first. apt's daily jobs hold its
// locks on a machine that has just booted, and DPkg::Lock::Timeout covers neither dpkg nor the
// package lists. Without --force-confold, dpkg asks about a configuration file that exists already.
const prepareApt = `when_unlocked() {
    for attempt in $(seq 150); do
        if output=$("$@" 2>&1); then return; fi
        case $output in
            *'Could not get lock '* | *' locked by '*) sleep 2 ;;
            *) break ;;
        esac
    done
    printf '%s\n' "$output" >&2
    return 1
}
[ -z "$(dpkg --audit)" ] || when_unlocked dpkg --force-confold --configure -a
when_unlocked apt-get -q update ${strict:+--error-on=any}
apt_get() { when_unlocked apt-get -q -y --no-install-recommends -o Dpkg::Options::=--force-confold "$@"; }
`

// installMissing names only what is missing, because apt would upgrade the others.
const installMissing = prepareApt + "apt_get install --no-remove $missing\n"

// tryMissing is installMissing with an undo, which removes exactly the packages that it has added.
// $reload follows both.
const tryMissing = prepareApt + `added=$(apt-get -s --no-install-recommends install $missing | awk '$1 == "Inst" && $3 ~ /^\(/ { print $2 }')
{ echo apt-get -q -y -o DPkg::Lock::Timeout=300 remove $added; printf %s "$reload"; } >>"${undo:-/dev/null}"
apt_get install --no-remove $missing
eval "$reload"
`

// aptTask returns a task that runs a script if some of the packages are missing.
func aptTask(title, script string, names []string) plan.Task {
	find := "set -- " + shell.Quote(names...) + "\n" + findMissing
	return plan.Task{Title: title, Done: find + `[ -z "$missing" ]`, Script: find + script}
}

// packages only downloads what a running web server needs, because installing a module may restart it.
func (r *recipe) packages() plan.Plan {
	phase := plan.Phase{Title: "Install Debian's packages"}
	for _, m := range r.Machines {
		tasks := []plan.Task{aptTask("install packages", installMissing, r.packagesOf(m))}
		if r.serves(m) && r.isNew(m) { // an earlier run may have started PHP
			tasks[0].Script += "systemctl try-reload-or-restart 'apache[2].service' 'php*-fpm.service'\n"
		}
		if r.SendsMail(m) {
			tasks[0].Guard = r.render("mail-guard.sh", m)
		}
		if r.serves(m) && r.WebServer == site.Drover {
			tasks = slices.Insert(tasks, 0, aptTask("tell apt that Drover is the web server", prepareApt+r.render("httpd.sh", m), []string{"httpd"}))
		}

		if r.serves(m) && r.isOld(m) {
			download := prepareApt + "apt_get install --no-remove --download-only $missing\n"
			tasks = append(tasks, aptTask("download packages", download, append(r.webPackages(m), r.Install...)))
		}

		phase.Tasks = append(phase.Tasks, on(m, tasks...)...)
	}

	return plan.Plan{phase}
}

func (r *recipe) packagesOf(m site.Machine) (names []string) {
	if r.Closed && m.Has(site.Director) {
		names = append(names, "nftables") // for no_accept
	}
	if r.SendsMail(m) {
		names = append(names, "msmtp-mta", "ca-certificates")
	}
	if len(r.Webhooks) > 0 && m.Has(site.Director) {
		names = append(names, "ca-certificates")
	}
	if r.BackupCopy != "" && m.Has(site.Backup) {
		names = append(names, "rsync")
	}
	if r.App == site.None {
		return names
	}

	names = append(names, "curl") // for the proof
	if m.Has(site.Web) {
		names = append(names, "rsync")
		if r.isNew(m) {
			names = slices.Concat(names, r.webPackages(m), r.Install)
		}
		if len(r.AllJobs()) > 0 {
			names = append(names, "cron")
		}
		if r.HTTPS != "" {
			names = append(names, "openssl", "ca-certificates")
		}
	}

	if m.Has(site.Database) {
		names = append(names, "rsync")
		if !r.MySQL() {
			names = append(names, "mariadb-server", "mariadb-backup")
		}
	}

	slices.Sort(names)
	return slices.Compact(names)
}

// The packages of a server that its copies need: PHP and the web server, with their modules.
var (
	apachePackage = lazy.Compile(`^(apache2$|libapache2-mod-|php($|[-\d]))`)
	nginxPackage  = lazy.Compile(`^(nginx($|-)|libnginx-mod-|php($|[-\d]))`)
	phpVersion    = lazy.Compile(`php\d+\.\d+`)
)

// copiedPackages returns the model's packages that m needs too. On another release of Debian, PHP has another version.
func (r *recipe) copiedPackages(m site.Machine) (names []string) {
	pattern := nginxPackage
	model := r.facts[r.model().Name]

	if r.WebServer == site.Apache {
		pattern = apachePackage
	}

	for _, name := range slices.Sorted(maps.Keys(model.Packages)) {
		if model.Release != r.facts[m.Name].Release {
			name = phpVersion.ReplaceAllString(name, "php")
		}
		if pattern.MatchString(name) {
			names = append(names, name)
		}
	}

	return names
}

func (r *recipe) webPackages(m site.Machine) []string {
	names := []string{"apache2", "libapache2-mod-php"}
	switch r.WebServer {
	case site.Nginx:
		names = []string{"nginx", "php-fpm"}
	case site.Drover:
		names = []string{"php-fpm", "php"} // or wordpress would bring Apache's module
	}

	if r.joins(m) {
		names = append(names, r.copiedPackages(m)...)
	}

	switch r.App {
	case site.Existing:
		return r.copiedPackages(m)
	case site.WordPress:
		names = append(names, "wordpress", "wordpress-theme-twentytwentythree", "php-mbstring", "php-xml", "php-zip")
	}

	if r.App == site.Folder || len(r.Extras) > 0 {
		names = append(names, "php-mbstring", "php-xml", "php-zip", "php-curl", "php-gd")
	}

	return append(names, "php-mysql") // PHP depends on its opcode cache
}

package recipe

import (
	"maps"
	"slices"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/text/lazy"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// findMissing sets $missing to those of its arguments that are not installed.
const findMissing = `missing=
for package; do
    dpkg-query -W -f '${Status}\n' "$package" 2>/dev/null | grep -q 'ok installed' ||
        missing="$missing $package"
done
`

// installMissing names only what is missing, because apt would upgrade the others. dpkg finishes an interrupted run first.
// apt's daily jobs hold its locks on a machine that has just booted, and DPkg::Lock::Timeout covers neither dpkg nor the
// package lists. Without --force-confold, dpkg asks about a configuration file that exists already.
const installMissing = `when_unlocked() {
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
when_unlocked apt-get -q update
when_unlocked apt-get -q -o Dpkg::Options::=--force-confold install -y \
    --no-install-recommends --no-remove $missing
`

func (r *recipe) packages() plan.Plan {
	phase := plan.Phase{Title: "Install Debian's packages"}
	for _, m := range r.Machines {
		if names := r.packagesOf(m); len(names) > 0 {
			find := "set -- " + shell.Quote(names...) + "\n" + findMissing
			phase.Tasks = append(phase.Tasks, on(m, plan.Task{
				Title: "install packages", Done: find + `[ -z "$missing" ]`, Script: find + installMissing,
			})...)
		}
	}
	return plan.Plan{phase}
}

func (r *recipe) packagesOf(m site.Machine) (names []string) {
	if r.Closed && m.Has(site.Director) {
		names = append(names, "nftables") // for no_accept
	}
	if r.App == site.None {
		return names
	}
	names = append(names, "curl") // for the proof
	if m.Has(site.Web) {
		names = append(names, "rsync")
		names = append(names, r.webPackages()...)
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

// The packages of an existing server that its copies need: PHP and the web server, with their modules.
var (
	apachePackage = lazy.Compile(`^(apache2$|libapache2-mod-|php($|[-\d]))`)
	nginxPackage  = lazy.Compile(`^(nginx($|-)|libnginx-mod-|php($|[-\d]))`)
)

func (r *recipe) webPackages() []string {
	names, pattern := []string{"apache2", "libapache2-mod-php"}, apachePackage
	if r.WebServer == site.Nginx {
		names, pattern = []string{"nginx", "php-fpm"}, nginxPackage
	}
	switch r.App {
	case site.Existing:
		installed := slices.Collect(maps.Keys(r.facts[r.origin.Name].Packages))
		return slices.DeleteFunc(installed, func(name string) bool { return !pattern.MatchString(name) })
	case site.WordPress:
		names = append(names, "wordpress", "wordpress-theme-twentytwentythree", "php-mbstring", "php-xml", "php-zip")
	case site.Folder:
		names = append(names, "php-mbstring", "php-xml", "php-zip", "php-curl", "php-gd")
	}
	return append(names, "php-mysql") // PHP depends on its opcode cache
}

package recipe

import (
	"maps"
	"slices"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// installMissing returns the script that installs the packages in its arguments.
func installMissing() string { return scripts("apt.sh") + `apt_get install --no-remove "$@"` + "\n" }

// aptTask returns a task that runs a script if some of the packages are missing. They are the script's arguments.
func aptTask(title, script string, names []string) plan.Task {
	find := arguments(names...) + scripts("apt-missing.sh")
	return plan.Task{Title: title, Done: find + "[ $# = 0 ]", Script: find + script}
}

// packages only downloads what a running web server needs, because installing a module may restart it.
func (r *recipe) packages() plan.Plan {
	phase := plan.Phase{Title: "Install Debian's packages"}
	for _, m := range r.Machines {
		tasks := []plan.Task{aptTask("install packages", installMissing(), r.packagesOf(m))}
		if r.serves(m) && r.isNew(m) { // an earlier run may have started PHP
			tasks[0].Script += "systemctl try-reload-or-restart 'apache[2].service' 'php*-fpm.service'\n"
		}
		if r.SendsMail(m) {
			tasks[0].Guard = scripts("mail-guard.sh")
		}
		if r.serves(m) && r.WebServer == site.Drover {
			tasks = slices.Insert(tasks, 0, aptTask("tell apt that Drover is the web server", scripts("apt.sh", "httpd.sh"), []string{"httpd"}))
		}

		if r.serves(m) && r.isOld(m) {
			download := scripts("apt.sh") + `apt_get install --no-remove --download-only "$@"` + "\n"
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
		names = append(names, "rsync", "logrotate")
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

package recipe

import (
	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
)

// HealthHost is a virtual host on each web server. Its only page runs PHP without the database, and ends with the
// machine's name. The directors check it, so neither the app nor its database can empty the pool.
const HealthHost = "health.drover.invalid"

const healthFolder = "/usr/local/share/drover/health"

// tunePHP makes PHP see a synced file at once and accept a photo or a plugin, and gives FPM enough workers for the requests
// that wait in a switchover.
const tunePHP = `for version in $(phpquery -V); do
    printf '%s\n' opcache.enable=1 opcache.revalidate_freq=0 upload_max_filesize=64M post_max_size=64M \
        >/etc/php/$version/mods-available/drover.ini
    if [ -d /etc/php/$version/fpm/pool.d ]; then
        printf '[www]\npm.max_children = 40\n' >/etc/php/$version/fpm/pool.d/zz-drover.conf
    fi
done
phpenmod drover
` + reloadFPM

const reloadFPM = "systemctl try-reload-or-restart 'php*-fpm.service'\n"

// Service returns the web server's unit. Its configuration is in the folder of that name in /etc.
func (r *recipe) Service() string {
	if r.WebServer == site.Nginx {
		return "nginx"
	}
	return "apache2"
}

// HealthHost and HealthFolder are for the templates.
func (*recipe) HealthHost() string   { return HealthHost }
func (*recipe) HealthFolder() string { return healthFolder }

// reloadWeb returns the commands that make the web server read its files, without a failed request.
func (r *recipe) reloadWeb() string {
	test := "apache2ctl configtest"
	if r.WebServer == site.Nginx {
		test = "nginx -t"
	}
	return test + "\nsystemctl reload-or-restart " + r.Service() + "\n"
}

func (r *recipe) webServers() plan.Plan {
	if r.App == site.None {
		return nil
	}
	phase := plan.Phase{Title: "Set up the web servers"}
	for _, m := range r.FileServers {
		if !r.isSource(m) {
			phase.Tasks = append(phase.Tasks, on(m, plan.Task{
				Title: "create the site's folders", Guard: r.render("folders-guard.sh", m), Script: r.render("folders.sh", m),
			})...)
		} else {
			phase.Tasks = append(phase.Tasks, on(m, r.inspectSource(m))...)
		}
	}
	for _, m := range r.Web {
		phase.Tasks = append(phase.Tasks, on(m, r.webTasks(m)...)...)
	}
	return plan.Plan{phase}
}

func (r *recipe) webTasks(m site.Machine) []plan.Task {
	tasks := r.endRedirect(m)
	switch {
	case r.App != site.Existing:
		tasks = append(tasks, plan.Task{
			Title: "set up PHP", Guard: r.render("stock-guard.sh", m),
			Script: "rm -f /etc/apache2/sites-enabled/000-default.conf /etc/nginx/sites-enabled/default\n" + tunePHP,
		})
		if !r.turnsHTTPSOn(m) {
			tasks = append(tasks, r.virtualHost(m))
		}
	case m.Name != r.origin.Name && !r.isOld(m):
		tasks = append(tasks, r.copyWebSettings(m))
	}
	page := &plan.File{Path: healthFolder + "/index.php", Content: r.render("health.php", m)}
	return append(tasks,
		plan.Task{Title: "write the page for health checks", File: page},
		// This name sorts last, so it never becomes the default host.
		plan.Task{Title: "serve the page for health checks", File: r.siteFile("zz-drover-health", "health", m)},
	)
}

func (r *recipe) virtualHost(m site.Machine) plan.Task {
	file := r.siteFile("000-drover-site", "site", m)
	if r.WebServer != site.Nginx {
		file.Then = "a2enmod -q rewrite\n" + file.Then
	}
	return plan.Task{Title: "write the virtual host", File: file}
}

// siteFile returns an enabled site of the web server, from the template for that server.
func (r *recipe) siteFile(name, template string, m site.Machine) *plan.File {
	folder := "/etc/" + r.Service()
	return &plan.File{
		Path:    folder + "/sites-available/" + name + ".conf",
		Content: r.render(template+"."+r.Service(), m),
		Then:    "ln -sf ../sites-available/" + name + ".conf " + folder + "/sites-enabled/\n" + r.reloadWeb(),
	}
}

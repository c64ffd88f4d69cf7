package recipe

import (
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
)

// HealthHost is a virtual host on each web server. Its only page runs PHP without the database, and ends with the
// machine's name. The directors check it, so neither the app nor its database can empty the pool.
const HealthHost = "health.drover.invalid"

const healthFolder = "/usr/local/share/drover/health"

// serves reports whether deploy runs a web server on the machine.
func (r *recipe) serves(m site.Machine) bool { return m.Has(site.Web) && r.App != site.None }

// Service returns the web server's unit. Apache and nginx have their configuration in the folder of that name in /etc.
func (r *recipe) Service() string {
	switch r.WebServer {
	case site.Nginx:
		return "nginx"
	case site.Drover:
		return "drover-proxy"
	}

	return "apache2"
}

// HealthHost and HealthFolder are for the templates.
func (*recipe) HealthHost() string   { return HealthHost }
func (*recipe) HealthFolder() string { return healthFolder }

// reloadWeb returns the commands that make Apache or nginx read its files, without a failed request.
func (r *recipe) reloadWeb() string {
	test := "apache2ctl configtest"
	if r.WebServer == site.Nginx {
		test = "nginx -t"
	}
	// The link to a deleted file would fail the test before that file's turn.
	return "find /etc/" + r.Service() + "/*-enabled -name '*drover*' -xtype l -delete\n" + test + "\n" +
		scripts("reload.sh") + "reload_unit " + r.Service() + "\n"
}

// newWebServers sets up the servers that have no visitors yet, and creates the trees' folders on
// all. An existing site's server goes first, because its settings must not change while the others
// copy them.
func (r *recipe) newWebServers() plan.Plan {
	const title = "Set up the web servers"
	var first, others []plan.Task
	for _, m := range r.FileServers {
		tasks := r.folders(m)
		if m.Has(site.Web) && r.isNew(m) {
			tasks = slices.Concat(tasks, r.copyModel(m), r.webTasks(m))
		}

		if r.isSource(m) {
			first = on(m, tasks...)
		} else {
			others = append(others, on(m, tasks...)...)
		}
	}

	return plan.Plan{{Title: title, Tasks: first}, {Title: title, Tasks: others}}
}

func (r *recipe) folders(m site.Machine) []plan.Task {
	own := r.Layout().Trees
	first := plan.Task{
		Title:  "create the site's folders",
		Guard:  arguments(r.Layout().paths()...) + vars{"hint": r.existingHint()}.script("stock.sh", "folders-guard.sh"),
		Script: r.createFolders(),
	}

	switch {
	case r.isSource(m):
		first = r.inspectSource()
	case r.isOld(m) || r.isRestored(m):
		first.Guard = ""
		for _, t := range own {
			first.Done += "[ -d " + quote(t.Path) + " ]\n"
		}
	}

	tasks := []plan.Task{first}
	for _, t := range r.Trees()[len(own):] {
		task := plan.Task{
			Title:  "create " + t.Path,
			Done:   fmt.Sprintf("[ -d %s ]\ngrep -qx ' *path %[1]s' %s", t.Path, AgentFile),
			Guard:  vars{"folder": t.Path}.script("tree-guard.sh"),
			Script: "install -d " + t.Path + "\n",
		}

		if t.Shared {
			task.Script += "chown www-data: " + t.Path + "\n"
		}

		tasks = append(tasks, task)
	}

	if r.joins(m) {
		tasks = append(tasks, r.Layout().localFolders()...)
	}

	return tasks
}

// createFolders returns the script that creates the folders of the main app's own trees.
func (r *recipe) createFolders() (script string) {
	if r.App == site.Existing {
		return vars{"folder": r.Folder}.script("stock.sh", "folders-existing.sh")
	}

	for _, t := range r.Layout().Trees {
		if t.Shared {
			script += "install -d -o www-data -g www-data " + t.Path + "\n"
		} else {
			script += "install -d " + t.Path + "\n"
		}
	}

	return script
}

// webTasks set PHP and the web server up. Each looks at the machine, so they also repair.
func (r *recipe) webTasks(m site.Machine) []plan.Task {
	page := &plan.File{Path: healthFolder + "/index.php", Mode: 0o644, Content: r.render("health.php", m)}
	tasks := append(r.php(m), plan.Task{Title: "write the page for health checks", File: page})
	if r.WebServer == site.Drover {
		return append(tasks, plan.Task{
			Title:  "let the proxy read the site and reach PHP",
			Done:   "id -Gn drover-proxy | grep -qw www-data",
			Script: "usermod -a -G www-data drover-proxy\nsystemctl try-restart drover-proxy\n",
		})
	}

	if r.HTTPS != "" {
		tasks = append(tasks, r.behindProxy(m))
	}
	if r.App != site.Existing {
		tasks = append(tasks, r.virtualHost(m))
	}

	// This name sorts last, so it never becomes the default host.
	tasks = append(tasks, r.siteTask("serve the page for health checks", "zz-drover-health", "health", m))
	if !r.isSource(m) { // that one has visitors already
		tasks = append(tasks, r.redirect(m))
	}

	return append(tasks, unit("start the web server", r.Service()))
}

// virtualHost returns the task that writes the file with the apps' names and document roots.
func (r *recipe) virtualHost(m site.Machine) plan.Task {
	if r.WebServer == site.Drover {
		return r.proxyConfig(m, false)
	}
	return r.withModule("rewrite", r.siteTask("write the virtual host", "000-drover-site", "site", m))
}

// withModule has a file's task enable a module, if the web server is Apache.
func (r *recipe) withModule(name string, t plan.Task) plan.Task {
	if r.WebServer == site.Apache {
		t.File.Then = "a2enmod -q " + name + "\n" + t.File.Then
		t.Holds = t.Holds + "[ -e /etc/apache2/mods-enabled/" + name + ".load ]\n"
	}
	return t
}

// siteTask returns the task for an enabled site of Apache or nginx, from the template for that server.
func (r *recipe) siteTask(title, name, template string, m site.Machine) plan.Task {
	folder := "/etc/" + r.Service()
	file := "/sites-available/" + name + ".conf"
	link := folder + "/sites-enabled/" + name + ".conf"

	return plan.Task{Title: title, Holds: "[ " + link + " -ef " + folder + file + " ]\n", File: &plan.File{
		Path:    folder + file,
		Content: r.render(template+"."+r.Service(), m),
		Then:    "ln -sf .." + file + " " + link + "\n" + r.reloadWeb(),
		Gone:    "rm -f " + link + "\n" + r.reloadWeb(),
	}, Guard: fmt.Sprintf(`[ -L %s ] || [ ! -e %[1]s ] || { echo "%[1]s is no longer a link. Move it away."; exit 1; }`+"\n", link)}
}

// HasLongNames reports whether a name is too long for the buckets of nginx's default hash table.
func (r *recipe) HasLongNames() bool {
	return slices.ContainsFunc(r.Names(), func(name string) bool { return len(name) > 46 })
}

package recipe

import (
	"errors"
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// A tree is a folder that the agents sync.
type tree struct {
	Name, Path string
	Shared     bool
	Releases   int
	Exclude    []string // each is a line of patterns
}

// An app says where an application's files and data are.
type app struct {
	Name string // of its first tree
	Kind site.App
	Host string // its name in DNS, or the VIP
	site.Hosting
	Extra  bool
	source string // with the kind Folder: its first files, on the administrator's machine

	Trees     []tree
	Code      string // the folder that a release replaces
	releases  survey.Releases
	candidate int    // a release that the machine itself reaches beside the current one
	Trial     bool   // only the machine itself reaches it, at trialAddress
	Root      string // the document root
	Database  string // the name of the database, and of its account
	Grants    string
	schema    string // the file with its first tables, or empty
	// password is a script that prints the account's password from the app's settings, which are in the file settings.
	settings, password string
}

var apps = map[site.App]app{
	site.WordPress: {
		Trees: []tree{{Name: "blog", Path: "/var/www/blog", Shared: true, Exclude: []string{
			"/wp-content/upgrade /wp-content/upgrade-temp-backup", "/wp-content/cache /wp-content/debug.log",
		}}},
		Hosting:  site.Hosting{Writable: []string{"wp-config.php", ".htaccess", "wp-content/uploads"}},
		Code:     "/var/www/blog",
		Root:     "/var/www/blog",
		Database: "blog",
		Grants:   "ALL",
		settings: "/var/www/blog/wp-config.php",
		password: `sed -n "s/^define('DB_PASSWORD', '\(.*\)');$/\1/p"`,
	},
	site.Shop: {
		Trees:    []tree{{Name: "shop", Path: "/var/www/shop"}, {Name: "uploads", Path: "/var/www/uploads", Shared: true, Exclude: []string{"*.tmp"}}},
		Hosting:  site.Hosting{Writable: []string{"shop.ini"}},
		Code:     "/var/www/shop",
		Root:     "/var/www/shop/public",
		Database: "shop",
		Grants:   "SELECT, INSERT, UPDATE, DELETE",
		schema:   "/usr/share/drover/shop/sql/schema.sql",
		settings: "/var/www/shop/shop.ini", password: `sed -n 's/^password = //p'`,
	},
	site.Folder: folderApp("site", "/var/www/site"),
}

func folderApp(name, path string) app {
	return app{
		Trees:    []tree{{Name: name, Path: path, Shared: true, Exclude: []string{"*.log"}}},
		Code:     path + "/app",
		Root:     path + "/public",
		Database: name,
		Grants:   "ALL",
		settings: path + "/database.ini", password: `sed -n 's/^password = //p'`,
	}
}

func existingApp(folder string) app {
	exclude := []string{"*.log"}
	for _, blog := range []string{"", "/*", "/*/*"} { // a WordPress, if there is one
		exclude = append(exclude, blog+"/wp-content/upgrade* "+blog+"/wp-content/cache")
	}
	return app{Trees: []tree{{Name: "www", Path: folder, Shared: true, Exclude: exclude}}, Code: folder}
}

const extraPrefix = "site_"

// findApps returns the site's apps, each with the release that is current on its origin.
func (r *recipe) findApps() []app {
	first := apps[r.App]
	if r.App == site.Existing {
		first = existingApp(r.Folder)
	}

	writable := slices.Concat(first.Writable, r.Writable)
	first.Kind = r.App
	first.Host = r.Host()
	first.source = r.Folder
	first.Hosting = r.Hosting
	first.Writable = writable

	all := []app{first}
	for _, e := range r.Extras {
		a := folderApp(extraPrefix+e.Name, "/var/www/sites/"+e.Name)
		a.Kind = site.Folder
		a.Host = e.Domain
		a.source = e.Folder
		a.Hosting = e.Hosting
		a.Extra = true
		all = append(all, a)
	}

	for i := range all {
		a := &all[i]
		a.Name = a.Trees[0].Name
		if r.App != site.Existing {
			a.releases = r.findReleases(a.Name)
		}
	}

	return all
}

// findReleases returns what the origin of an app's releases has. If that is gone, the newest copy counts.
func (r *recipe) findReleases(name string) (best survey.Releases) {
	for _, m := range slices.Concat(only(r.FileServers, r.isOld), only(r.FileServers, r.isRestored)) {
		for _, found := range r.facts[m.Name].Releases {
			switch {
			case found.App != name:
			case found.Origin == m.Name && found.Current > 0:
				return found
			case found.Current >= best.Current:
				best = found
			}
		}
	}

	return best
}

// findApp returns the app of a site block, or the main app for an empty name.
func (r *recipe) findApp(name string) (*app, error) {
	for i, a := range r.Apps {
		if name == "" || a.Name == extraPrefix+name {
			return &r.Apps[i], nil
		}
	}

	if name == "" {
		return nil, errors.New("the site has no app")
	}

	return nil, fmt.Errorf("the site's file has no block: site %s", name)
}

// Layout returns where the site's main app has its files and data.
func (r *recipe) Layout() app { return r.Apps[0] }

// Trees returns the trees of all apps, the main app's trees first.
func (r *recipe) Trees() (all []tree) {
	for _, a := range r.Apps {
		all = append(all, a.Trees...)
		if a.releases.App != "" {
			all = append(all, a.ReleaseTree())
		}
	}

	return all
}

// Home returns the folder of the app's first tree.
func (a app) Home() string { return a.Trees[0].Path }

// paths returns the folders of the app's own trees.
func (a app) paths() (paths []string) {
	for _, t := range a.Trees {
		paths = append(paths, t.Path)
	}

	return paths
}

// Names returns the names by which visitors reach the app.
func (a app) Names() []string { return append([]string{a.Host}, a.Aliases...) }

// Enter returns a command that changes to the app's live code.
func (a app) Enter() string {
	return shell.Quote("cd", "-P", a.ReleaseTree().Path+"/current/app") + " 2>/dev/null || " + shell.Quote("cd", a.Code)
}

// Enter returns a command that changes to the live code of a site block's app, or of the main app for an empty name.
func Enter(s site.Site, name string) (string, error) {
	a, err := newRecipe(s, nil).findApp(name)
	if err != nil {
		return "", err
	}
	return a.Enter(), nil
}

// Releases returns the releases of each app that has some, with its Host as their App. Releases that have failed or
// were rolled back don't count.
func Releases(s site.Site, facts survey.Machines) (all []survey.Releases) {
	for _, a := range newRecipe(s, facts).Apps {
		if a.releases.Current > 0 {
			a.releases.App = a.Host
			a.releases.Kept = slices.DeleteFunc(slices.Clone(a.releases.Kept), func(n int) bool {
				return n > a.releases.Current
			})
			all = append(all, a.releases)
		}
	}

	return all
}

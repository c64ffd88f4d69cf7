package recipe

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

const (
	// phpDefaults make PHP see a synced file at once, and accept a photo or a plugin. The owner may
	// edit their file, drover.ini.
	phpDefaults = "printf '%s\\n' opcache.enable=1 opcache.revalidate_freq=0 upload_max_filesize=64M post_max_size=64M"
	phpFile     = "/etc/php/drover-site.ini"

	fpmUnit = "$(ls /usr/sbin | sed -n 's/^php-fpm\\(.*\\..*\\)/php\\1-fpm/p' | tail -n 1)"
)

func reloadFPM() string { return scripts("reload.sh") + "reload_fpm\n" }

// reloadPHP returns the commands that make PHP read its settings, and forget the code that it has compiled.
func (r *recipe) reloadPHP() string {
	if r.WebServer == site.Apache {
		return reloadFPM() + r.reloadWeb()
	}
	return reloadFPM()
}

func (r *recipe) php(m site.Machine) []plan.Task {
	if r.App == site.Existing {
		return []plan.Task{r.phpSettings()}
	}

	v := vars{"web_server": r.WebServer}
	setUp := plan.Task{
		Title:  "set up PHP",
		Done:   v.script("stock.sh", "php-done.sh"),
		Script: "ini=${ini:-$(" + phpDefaults + ")}\n" + v.script("stock.sh", "php.sh") + r.reloadPHP(),
	}

	if from := only(append([]site.Machine{r.model()}, r.Web...), r.has("drover.ini")); len(from) > 0 {
		setUp.Inputs = []plan.Input{{Name: "ini", Machine: from[0].Name, Script: "cat $(ls /etc/php/*/mods-available/drover.ini | tail -n 1)"}}
	}

	if r.isNew(m) {
		setUp.Guard = r.stockGuard()
	}
	if r.WebServer == site.Apache {
		return []plan.Task{setUp, r.phpSettings()}
	}
	if r.WebServer == site.Nginx {
		setUp.Script += r.reloadWeb()
	}

	return []plan.Task{setUp, r.phpSettings(), unit("start PHP-FPM", fpmUnit)}
}

// bareValue matches what php.ini must have without quotes: a word such as Off, a size, or an expression of constants.
var bareValue = lazy.Compile(`^(\w+|[A-Z_ &|~^()]*E_[A-Z_ &|~^()]+)$`)

// phpSettings returns the task for the site's php lines. Their file is read last.
func (r *recipe) phpSettings() plan.Task {
	const folders, link = "/etc/php/*/*/conf.d", "/zz-drover-site.ini"
	content := "; Written by drover deploy, from site.conf.\n"
	names := slices.Sorted(maps.Keys(r.PHP))
	for _, name := range names {
		value := r.PHP[name]
		needsQuotes := !bareValue.MatchString(value) || name == "session.cookie_samesite" // a bare None means empty
		isExpression := name == "error_reporting"                                         // site.Read has checked that
		if value != "" && needsQuotes && !isExpression {
			value = "'" + value + "'"
		}
		content += name + " = " + value + "\n"
	}

	return optional("PHP's settings", len(names) > 0, plan.Task{
		Holds: "for folder in " + folders + "; do [ $folder" + link + " -ef " + phpFile + " ]; done",
		File: &plan.File{
			Path:     phpFile,
			Mode:     0o644,
			Content:  content,
			Validate: scripts("php-check.sh"),
			Then:     "for folder in " + folders + "; do ln -sf " + phpFile + " $folder" + link + "; done\n" + r.reloadPHP(),
			Gone:     "rm -f " + folders + link + "\n" + r.reloadPHP(),
		},
	})
}

var phpSize = lazy.Compile(`^\d+[kKmMgG]?$`)

// MaxBody returns the web server's limit for a request. It follows PHP's, because the smaller one counts.
func (r *recipe) MaxBody() string {
	if size := r.PHP["post_max_size"]; phpSize.MatchString(size) {
		return size
	}
	return "64m"
}

// ScriptTimeout returns the seconds that nginx and the proxy wait for PHP, or 0 for their default.
func (r *recipe) ScriptTimeout() int {
	const hour = 3600
	switch seconds, err := strconv.Atoi(strings.TrimSuffix(r.PHP["max_execution_time"], "s")); {
	case err == nil && seconds == 0: // no limit
		return hour
	case seconds > 60:
		return min(seconds, 24*hour)
	}

	return 0
}

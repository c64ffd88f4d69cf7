package site

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/text/glob"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// Hosting has the lines that the main app and each Extra have in common.
type Hosting struct {
	Aliases []string `json:",omitempty"`
	Jobs    []Job    `json:",omitempty"`

	// Only a release reads these, so a change needs no apply.
	Writable []string `json:"-"` // relative to the app's folder
	Exclude  []string `json:"-"` // patterns, as file sync has them
	Build    string   `json:"-"`
	Migrate  string   `json:"-"`
}

// An Extra is a "site" block: one more app on the same machines, with a folder and a database of its own.
type Extra struct {
	Name   string
	Domain string
	Folder string `json:"-"` // on the administrator's machine
	Hosting
}

// Names returns the names in DNS of all apps.
func (s Site) Names() []string {
	names := append(strings.Fields(s.Domain), s.Aliases...)
	for _, e := range s.Extras {
		names = append(append(names, e.Domain), e.Aliases...)
	}
	return names
}

// AllJobs returns the jobs of all apps.
func (s Site) AllJobs() []Job {
	jobs := slices.Clone(s.Jobs)
	for _, e := range s.Extras {
		jobs = append(jobs, e.Jobs...)
	}
	return jobs
}

func hostingKeywords[T any](at func(*T) *Hosting) keyword.Table[T] {
	return keyword.Table[T]{
		list("alias", "NAME...", "more names for the same pages", ParseDomain, func(t *T) *[]string {
			return &at(t).Aliases
		}),
		list("writable", "PATH...", "files and folders of the app that stay shared from release to release. "+
			"WordPress always has wp-config.php, .htaccess and wp-content/uploads", parseRelative, func(t *T) *[]string {
			return &at(t).Writable
		}),
		list("exclude", "PATTERN...", "files and folders that no upload has, such as node_modules or *.sql. "+
			"A pattern with a / counts from the top of your folder", parsePattern, func(t *T) *[]string {
			return &at(t).Exclude
		}),
		freeText(value("build", `"COMMAND"`, "runs in each new release before it goes to the other servers, as www-data. Only this command may write there, "+
			"as for a framework's caches", parseCommand, func(t *T) *string { return &at(t).Build })),
		freeText(value("migrate", `"COMMAND"`, "runs once in each new release, as www-data, after a backup", parseCommand, func(t *T) *string {
			return &at(t).Migrate
		})),
		freeText(keyword.Row[T]{
			Name:    "cron",
			Values:  jobSyntax,
			Repeats: true,
			Help: "runs on one web server, as www-data in the app's folder. SCHEDULE is as in crontab(5). " +
				"A run is skipped while the one before goes on, and while the cluster has no quorum",
			Read: func(t *T, l *keyword.Line) error {
				job, err := parseJob(l)
				at(t).Jobs = append(at(t).Jobs, job)
				return err
			},
		}),
	}
}

var extraKeyword = keyword.Repeated(keyword.Block("site", "NAME { ... }",
	"one more site, in /var/www/sites/NAME, with the database site_NAME. Its files and database stay when you delete the block",
	append(keyword.Table[Extra]{
		value("domain", "NAME", "the site's name in DNS; required", ParseDomain, func(e *Extra) *string { return &e.Domain }),
		value("folder", "PATH", "the folder on your computer with the site's first files; required", ParsePath, func(e *Extra) *string {
			return &e.Folder
		}),
	}, hostingKeywords(func(e *Extra) *Hosting { return &e.Hosting })...),
	func(_ *Site, l *keyword.Line) (*Extra, error) {
		name, err := parseExtraName(strings.Join(l.Statement().Values(), " "))
		return &Extra{Name: name}, err
	},
	func(s *Site, e *Extra) error {
		if e.Domain == "" || e.Folder == "" {
			return errors.New("expected the lines domain and folder in it")
		}
		s.Extras = append(s.Extras, *e)
		return nil
	}))

func parseRelative(text string) (string, error) {
	clean := path.Clean(text)
	if clean == "." || !fs.ValidPath(clean) || strings.ContainsAny(clean, "*?[") || strings.HasSuffix(clean, ",") {
		return "", fmt.Errorf("expected a path inside the app's folder, such as storage/uploads, not %q", text)
	}
	return ParsePath(clean)
}

// windowsPath matches a backslash that escapes nothing.
var windowsPath = lazy.Compile(`\\\w`)

func parsePattern(text string) (string, error) {
	if windowsPath.MatchString(text) {
		return "", fmt.Errorf("%q: expected / between folders", text)
	}
	if doubt := glob.Doubt(text); doubt != "" {
		return "", fmt.Errorf("%q: %s", text, doubt)
	}

	pattern, err := replica.ParsePattern(text)
	return string(pattern), err
}

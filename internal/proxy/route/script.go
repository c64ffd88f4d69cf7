package route

import (
	"cmp"
	"path"
	"regexp"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// FastCGI is a compiled model.FastCGI, for actions that run scripts.
type FastCGI struct {
	Root  string
	index string
	split *regexp.Regexp // nil for the default
}

// FastCGIPools returns the names of the pools that speak FastCGI.
func FastCGIPools(c *model.Config) map[string]bool {
	pools := map[string]bool{}
	for i := range c.Pools {
		if c.Pools[i].Protocol == model.FCGI {
			pools[c.Pools[i].Name] = true
		}
	}

	return pools
}

// compileScript returns nil for actions that neither run a script nor look for one.
func (t *Table) compileScript(a *Actions, fastCGIPools map[string]bool) (f *FastCGI, err error) {
	looksForScript := a.Pool == "" && a.FastCGI != nil && a.TryFiles != nil // by {script_name}, before it reroutes
	runsScript := fastCGIPools[a.Pool] || a.Files != nil && a.Files.PHP != ""
	if !runsScript && !looksForScript {
		return nil, nil
	}

	from := cmp.Or(a.FastCGI, &model.FastCGI{})
	files := cmp.Or(a.Files, a.Site.Default.Files, &model.Files{})
	f = &FastCGI{Root: cmp.Or(from.Root, files.Root), index: from.Index}
	if from.Split != "" {
		f.split, err = CompileRegex(from.Split, false)
	}

	return f, err
}

// FileParam returns the index in Params of the one that names the script's file, or -1.
func (a *Actions) FileParam() int {
	i := len(a.Params) - 1
	for i >= 0 && a.FastCGI.Params[i].Name != "SCRIPT_FILENAME" {
		i--
	}
	return i
}

// Split returns the script's name and PATH_INFO for a decoded path.
func (f *FastCGI) Split(path string) (name, info string) {
	name = path
	if f.split == nil {
		name, info = SplitPHP(path)
	} else if groups := f.split.FindStringSubmatch(path); len(groups) > 2 {
		name, info = groups[1], groups[2]
	}

	if strings.HasSuffix(name, "/") {
		name += f.index
	}

	return name, info
}

// SplitPHP cuts a path after its first segment that ends in .php.
func SplitPHP(path string) (name, info string) {
	if i := strings.Index(path, ".php/"); i >= 0 {
		return path[:i+len(".php")], path[i+len(".php"):]
	}
	return path, ""
}

// sourceName matches PHP's extensions, also with what editors and backups add: x.php5, x.php~, x.php.bak, x.phpold.
var sourceName = lazy.Compile(`(?is)\.(php[^.]*$|(phps?|phtml?|pht|phar)([^a-z]|$)|inc(~|\.bak|\.old|\.orig)?$)`)

// IsSource reports whether a file's name marks it as a PHP script, or as a copy of a script.
func IsSource(name string) bool { return sourceName.MatchString(path.Base(name)) }

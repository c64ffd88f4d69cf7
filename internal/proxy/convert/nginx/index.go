package nginx

import (
	"cmp"
	"path"
	"slices"
	"strings"
)

var withoutWildcards = strings.NewReplacer("*", "", "?", "x", `\`, "")

// folders returns a sample of each folder that a location of the server names, and that l serves.
func (sv *server) folders(l *location) (folders []string) {
	own := "/"
	if l.kind != "~" {
		own = l.text
	}
	samples := []string{own + "/"}
	for _, e := range sv.entries {
		for _, glob := range e.path.Patterns {
			if text := withoutWildcards.Replace(glob); strings.HasPrefix(glob, "*") {
				samples = append(samples, own+"/"+text)
			} else {
				samples = append(samples, text)
			}
		}
	}
	for _, sample := range samples {
		folder, _ := path.Split(sample)
		folders = append(folders, strings.TrimSuffix(path.Clean("/"+folder), "/")+"/")
	}
	slices.Sort(folders)
	return slices.DeleteFunc(slices.Compact(folders), func(folder string) bool { return !l.mayServe(folder) || sv.find(folder) != l })
}

// mayServe is a cheap test that spares most searches.
func (l *location) mayServe(folder string) bool {
	return l.kind == "~" || strings.HasPrefix(folder, l.text)
}

// index translates the index lines of a location that serves a folder. nginx picks a location anew for the index file,
// and Drover does not, so it returns false if that one would do something else.
func (sv *server) index(l *location) (names []string, ok bool) {
	folders := sv.folders(l)
	check := func(d *directive, name string) bool {
		elsewhere := func(folder string) bool { return !l.handsOver(sv.find(folder + name)) }
		if strings.ContainsAny(name, "$/") || slices.ContainsFunc(folders, elsewhere) {
			d.Close("%q is not served from the same folder, with the same guards", name)
			return false
		}
		return true
	}
	lines := l.settings.lists["index"]
	if lines == nil {
		return nil, check(l.settings.root, "index.html")
	}
	for _, d := range lines {
		for _, name := range d.args {
			if !check(d, name) {
				return nil, false
			}
		}
		d.Translate()
		names = append(names, d.args...)
	}
	if slices.Equal(names, []string{"index.html"}) {
		names = nil
	}
	return names, true
}

// handsOver reports whether l can serve a file itself for which nginx turns to the target.
func (l *location) handsOver(target *location) bool {
	if target == l {
		return true
	}
	same := func(list string) bool { return slices.Equal(target.settings.lists[list], l.settings.lists[list]) }
	if !same("add_header") || target.settings.expires != l.settings.expires {
		cmp.Or(l.try, target.directive).Note("an index or a fallback gets the headers of the location that was asked for")
	}
	return target.servesFiles(l.settings.root) && same("access") && same("limit_req")
}

package nginx

import (
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// inEveryKey are the variables by which Drover always tells responses apart.
var inEveryKey = lazy.Compile(`\{(scheme|method|host|http_host|original_uri|clean_path|query|query_suffix)\}`)

// cache translates proxy_cache or fastcgi_cache. If a line is refused, nothing is cached: it may
// keep private pages out.
func (s *scope) cache(module string, a *model.Actions) {
	set := &s.at.settings
	d := set.use(module + "_cache")
	if d == nil || d.arg(0) == "off" {
		return
	}

	d.Note("Drover keeps responses in memory, up to cache_size, and shares only public ones between visitors with cookies")
	c := &model.Cache{Lifetimes: lifetimes(set.lists[module+"_cache_valid"])}

	ok := true
	templates := func(lines ...*directive) (list []model.Template) {
		for _, d := range lines {
			for _, arg := range d.args {
				t, err := s.template(arg)
				d.Translate()
				if err != nil {
					d.Refuse("%v; nothing is cached", err)
					ok = false
				}

				list = append(list, t)
			}
		}

		return list
	}

	if d := set.use(module + "_cache_key"); d != nil {
		if key := templates(d)[0]; placeholder.MatchString(inEveryKey.ReplaceAllString(string(key), "")) {
			c.Key = key
		}
	}

	c.Bypass = templates(set.lists[module+"_cache_bypass"]...)
	c.NoStore = templates(set.lists[module+"_no_cache"]...)
	setStale(c, set.lists[module+"_cache_use_stale"], s.inactive[d.arg(0)])

	for _, name := range strings.Fields("lock lock_age lock_timeout min_uses revalidate background_update methods convert_head max_range_offset") {
		d := set.use(module + "_cache_" + name)
		if d != nil && (d.arg(0) != "on" || name == "background_update") {
			d.Note("Drover stores a GET at once, lets other requests wait for it, and has one of them revalidate it")
		}
	}

	for _, d := range set.lists[module+"_ignore_headers"] {
		d.Note("Drover's cache always obeys Cache-Control, Expires, Set-Cookie and Vary")
	}

	if ok {
		a.Cache = c
	}
}

// bypassAfterRewrite keeps rewritten requests from a cache whose switches a script has set by the earlier path or query.
// Drover would compute the switches from the new ones, and store a private page.
func (sv *server) bypassAfterRewrite(s *scope, a *model.Actions) {
	set := &s.at.settings
	module := s.at.module()
	lines := slices.Concat(set.lists[module+"_cache_bypass"], set.lists[module+"_no_cache"])

	i := slices.IndexFunc(lines, func(d *directive) bool {
		return slices.ContainsFunc(d.inputs(), s.isStale)
	})

	switch {
	case i < 0 || a.Cache == nil:
	case a.Rewrite != "" && !a.RewriteForServer:
		lines[i].Refuse("%s; nothing is cached", staleValue)
		a.Cache = nil
	case sv.rewrites:
		lines[i].Note("Drover caches no request after a rewrite, which may change this value")
		afterRewrite := model.Map{Of: "{label}", Cases: []model.Case{{Pattern: rewritten + "*", Value: "1"}}}
		a.Cache.NoStore = append(a.Cache.NoStore, s.need(s.add("rewritten", afterRewrite, nil)))
	}
}

func lifetimes(lines []*directive) (list []model.Lifetime) {
	var taken []int // the first line for a status counts
	for _, d := range lines {
		ttl, err := duration(d.args[len(d.args)-1])
		d.Translate()
		if err != nil {
			d.Refuse("%v", err)
			continue
		}

		life := model.Lifetime{TTL: ttl}
		words := d.args[:len(d.args)-1]
		if len(words) == 0 {
			words = []string{"200", "301", "302"}
		}

		for _, word := range words {
			if status, err := number(word, 200, 599); err == nil && !slices.Contains(taken, status) {
				life.Statuses = append(life.Statuses, status)
				taken = append(taken, status)
			}
		}

		if slices.Contains(words, "any") {
			return append(list, model.Lifetime{TTL: ttl})
		} else if life.Statuses != nil {
			list = append(list, life)
		}
	}

	return list
}

// setStale translates proxy_cache_use_stale. nginx keeps an expired response until nobody has asked for it for a while.
func setStale(c *model.Cache, lines []*directive, inactive time.Duration) {
	for _, d := range lines {
		d.Translate()

		for _, word := range d.args {
			if word == "off" {
				return
			} else if status, err := number(strings.TrimPrefix(word, "http_"), 400, 599); err == nil {
				c.StaleStatuses = append(c.StaleStatuses, status)
			}

			c.StaleOnError = max(inactive, 10*time.Minute)
			c.StaleUpdating = c.StaleUpdating || word == "updating"
		}
	}
}

// readCachePath notes for how long a zone keeps what nobody asks for.
func (im *importer) readCachePath(d *directive) {
	zone := ""
	inactive := time.Duration(0)
	for _, arg := range d.args {
		if key, value, _ := strings.Cut(arg, "="); key == "keys_zone" {
			zone, _, _ = strings.Cut(value, ":")
		} else if key == "inactive" {
			inactive, _ = duration(value) // the default serves for a bad one
		}
	}

	im.inactive[zone] = inactive
	d.Note("Drover keeps responses in memory, up to cache_size")
}

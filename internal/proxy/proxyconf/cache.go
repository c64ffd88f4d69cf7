package proxyconf

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/text/units"
)

var cacheRows = keyword.Table[block]{{
	Name:   "cache",
	Values: "[TIME|off] [{ ... }]",
	Read:   readCache,
	Inner:  cacheTable.Entries,
	Help:   "Keeps the responses that the server marks as cacheable. TIME is the lifetime of those that state none: see [the cache](#the-cache)",
}}

var cacheTable = strict(keyword.Table[model.Cache]{
	{
		Name:    "lifetime",
		Values:  "TIME [STATUS...]",
		Repeats: true,
		Read:    readLifetime,
		Help:    "For responses with these statuses that state no lifetime. Without a status, for all others that may be stored",
	},
	keyword.Of("vary", "TEMPLATE", "Requests share a response only if this template gives the same text for them", oneTemplate, func(c *model.Cache) *model.Template {
		return &c.Key
	}),
	switchesRow("bypass", "The request goes to the server if one of these templates gives a text that is neither empty nor 0", func(c *model.Cache) *[]model.Template {
		return &c.Bypass
	}),
	switchesRow("no_store", "The response is not stored if one of these templates gives a text that is neither empty nor 0", func(c *model.Cache) *[]model.Template {
		return &c.NoStore
	}),
	{
		Name:   "stale",
		Values: "TIME [STATUS...] [updating]",
		Read:   readStale,
		Help: "For so long after it expires, a response stands in if no server answers, or one answers with such a status. " +
			"With `updating`, also while another request fetches it",
	},
})

func readCache(b *block, l *line) (err error) {
	c := &model.Cache{}
	if on, notSwitch := l.Switch(); notSwitch == nil {
		c.Off = !on
	} else {
		c.TTL, err = l.Duration()
	}

	b.Actions.Cache = c
	if err != nil || !l.Statement().HasBlock {
		return err
	}

	if c.Off {
		return errors.New("expected no block after off")
	}

	keyword.ReadBlock(l, cacheTable, c)
	return nil
}

func oneTemplate(l *line) (model.Template, error) {
	word, err := l.Text()
	if err != nil {
		return "", err
	}
	return template(word)
}

// switchesRow returns a Row whose lines add up to a list of templates.
func switchesRow(name, help string, at func(*model.Cache) *[]model.Template) keyword.Row[model.Cache] {
	return keyword.Row[model.Cache]{Name: name, Values: "TEMPLATE...", Help: help, Repeats: true, Read: func(c *model.Cache, l *line) error {
		words, err := values(l, 1, many, `templates, such as "{cookie.nocache}"`)
		for _, word := range words {
			t, err := template(word)
			if err != nil {
				return err
			}
			*at(c) = append(*at(c), t)
		}

		return err
	}}
}

func timeAndStatuses(words []string, lowest int) (time.Duration, []int, error) {
	if len(words) == 0 {
		return 0, nil, errors.New("expected a time such as 10min, and optionally statuses")
	}

	d, err := units.ParseDuration(words[0])
	if err != nil {
		return 0, nil, fmt.Errorf("%q: %w", words[0], err)
	}

	list, err := statuses(words[1:], lowest)
	return d, list, err
}

func readLifetime(c *model.Cache, l *line) (err error) {
	var life model.Lifetime
	life.TTL, life.Statuses, err = timeAndStatuses(l.Statement().Values(), 200)
	c.Lifetimes = append(c.Lifetimes, life)
	return err
}

func readStale(c *model.Cache, l *line) (err error) {
	words := l.Statement().Values()
	c.StaleUpdating = slices.Contains(words, "updating")
	words = slices.DeleteFunc(slices.Clone(words), func(word string) bool { return word == "updating" })

	c.StaleOnError, c.StaleStatuses, err = timeAndStatuses(words, 400)
	if err == nil && c.StaleOnError == 0 {
		err = errors.New("expected a time above 0")
	}

	return err
}

func (p *printer) cache(c *model.Cache) {
	if c == nil {
		return
	}

	if c.Off {
		p.line("cache", "off")
		return
	}

	p.lineOrBlock("cache", appendIf(nil, c.TTL != 0, formatDuration(c.TTL)), func() {
		for _, life := range c.Lifetimes {
			p.line("lifetime", append([]string{formatDuration(life.TTL)}, texts(life.Statuses)...)...)
		}

		p.list("vary", string(c.Key))
		p.list("bypass", texts(c.Bypass)...)
		p.list("no_store", texts(c.NoStore)...)

		stale := append([]string{formatDuration(c.StaleOnError)}, texts(c.StaleStatuses)...)
		p.lineIf(c.StaleOnError != 0, "stale", appendIf(stale, c.StaleUpdating, "updating")...)
	})
}

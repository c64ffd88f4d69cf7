package proxyconf

import (
	"errors"
	"fmt"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/text/glob"
)

func mapRow() keyword.Row[block] {
	row := keyword.Block("map", "NAME TEMPLATE { ... }", "Directly in a site: defines the variable `{map.NAME}`, by the first line that matches the template's text",
		mapTable, beginMap, nil)
	row.Repeats = true
	return row
}

var mapTable = strict(keyword.Table[model.Map]{
	{Name: "match", Values: "PATTERN TEMPLATE [ignore_case]", Help: "The value for a text that matches the pattern", Repeats: true, Read: readCase},
	{Name: "regex", Values: "REGEX TEMPLATE [ignore_case]", Help: "The same with a regular expression, whose groups the value may use", Repeats: true, Read: readCase},
	{Name: "network", Values: "NETWORK... TEMPLATE", Help: "The same for an address", Repeats: true, Read: readNetworkCase},
	{Name: "default", Values: "TEMPLATE", Help: "The value for other texts. Default: empty", Read: func(m *model.Map, l *line) error {
		words, err := values(l, 1, 1, "one value")
		if err == nil {
			m.Default, err = template(words[0])
		}
		return err
	}},
})

func beginMap(b *block, l *line) (*model.Map, error) {
	if b.site == nil {
		return nil, errors.New("expected it directly in the site: move it out of this block")
	}

	words, err := values(l, 2, 2, `a name and a template, such as backend "{header.X-Version}"`)
	if err != nil {
		return nil, err
	}

	if err := token(words[0], "map"); err != nil {
		return nil, err
	}

	warnOfVariables(l, words[1])

	of, err := template(words[1])
	b.site.Maps = append(b.site.Maps, model.Map{Name: words[0], Of: of})
	return &b.site.Maps[len(b.site.Maps)-1], err
}

func readCase(m *model.Map, l *line) error {
	words, err := values(l, 2, 3, "a pattern and a value, and optionally ignore_case")
	if err != nil {
		return err
	}

	c := model.Case{Pattern: words[0], Regex: l.Statement().Keyword() == "regex", IgnoreCase: len(words) == 3}
	if c.IgnoreCase && words[2] != "ignore_case" {
		return fmt.Errorf(`%q: expected ignore_case; put " around a value with blanks`, words[2])
	}

	if c.Regex {
		_, err = route.CompileRegex(c.Pattern, false)
	} else if _, err = glob.Parse(c.Pattern); err != nil {
		err = fmt.Errorf("%q: %w", c.Pattern, err)
	}
	if err == nil {
		warnOfCase(l, m, c)
		c.Value, err = template(words[1])
	}

	m.Cases = append(m.Cases, c)
	return err
}

func readNetworkCase(m *model.Map, l *line) error {
	words, err := values(l, 2, many, "networks and a value")
	if err != nil {
		return err
	}

	var c model.Case
	c.Networks, err = networks(words[:len(words)-1])
	if err == nil {
		c.Value, err = template(words[len(words)-1])
	}

	m.Cases = append(m.Cases, c)
	return err
}

func (p *printer) valueMap(m *model.Map) {
	p.block("map", []string{m.Name, string(m.Of)}, func() {
		for _, c := range m.Cases {
			words := appendIf([]string{c.Pattern, string(c.Value)}, c.IgnoreCase, "ignore_case")
			p.lineIf(c.Regex, "regex", words...)
			p.lineIf(!c.Regex && c.Networks == nil, "match", words...)
			p.lineIf(c.Networks != nil, "network", append(networkWords(c.Networks), string(c.Value))...)
		}

		p.list("default", string(m.Default))
	})
}

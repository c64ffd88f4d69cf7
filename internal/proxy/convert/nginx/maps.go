package nginx

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// maxCases bounds the work on the maps of one server. A map is translated wherever it is used.
const maxCases = 200_000

// tables are the maps of a server.
type tables struct {
	*importer
	all   []*table // each uses only those before it
	open  []string // that are being translated
	cases int

	answers   []*directive // the auth_request_set lines of all locations
	questions []string     // the paths of their auth_request lines
}

type table struct {
	model.Map
	block          *directive // nil for a map that the import has made up
	needed, moving bool
}

// add returns the variable of a map, whose name it changes if that is taken.
func (t *tables) add(name string, m model.Map, block *directive) model.Template {
	for n := 1; ; n++ {
		m.Name = name
		if n > 1 {
			m.Name = fmt.Sprint(name, "-", n)
		}

		have := t.find(m.Name)
		if have == nil {
			t.all = append(t.all, &table{Map: m, block: block, moving: block == nil && t.moves(texts(m))})
		}
		if have == nil || reflect.DeepEqual(have.Map, m) {
			return model.Template("{map." + m.Name + "}")
		}
	}
}

func (t *tables) find(name string) *table {
	if i := slices.IndexFunc(t.all, func(m *table) bool { return m.Name == name }); i >= 0 {
		return t.all[i]
	}
	return nil
}

// texts joins the templates of a map.
func texts(m model.Map) model.Template {
	all := []string{string(m.Of), string(m.Default)}
	for _, c := range m.Cases {
		all = append(all, string(c.Value))
	}
	return model.Template(strings.Join(all, " "))
}

func (t *tables) named(text model.Template) (list []*table) {
	for _, name := range placeholder.FindAllString(string(text), -1) {
		if name, ok := strings.CutPrefix(name, "{map."); ok {
			list = append(list, t.find(strings.TrimSuffix(name, "}")))
		}
	}
	return list
}

// only returns the map whose variable is all of a template, or nil.
func (t *tables) only(text model.Template) *table {
	if list := t.named(text); len(list) == 1 && string(text) == "{map."+list[0].Name+"}" {
		return list[0]
	}
	return nil
}

// values returns the templates that a template may stand for, if it is a map of them.
func (t *tables) values(text model.Template) (list []model.Template) {
	m := t.only(text)
	if m == nil {
		return []model.Template{text}
	}

	for _, c := range append(slices.Clone(m.Cases), model.Case{Value: m.Default}) {
		if len(list) <= convert.MaxRules {
			list = append(list, t.values(c.Value)...)
		}
	}

	return list
}

// need records that the result has a template, and so its maps.
func (t *tables) need(text model.Template) model.Template {
	for _, m := range t.named(text) {
		if !m.needed {
			m.needed = true
			t.need(texts(m.Map))
		}

		if m.block != nil && m.block.Outcome != convert.Translated {
			m.block.walk(func(d *directive) { d.Translate() })
		}
	}

	return text
}

func (t *tables) needed() (list []model.Map) {
	for _, m := range t.all {
		if m.needed {
			list = append(list, m.Map)
		}
	}
	return list
}

var partOfURI = lazy.Compile(`\{(clean_path|query[^{}]*)\}`)

// moves reports whether a rewrite changes the value of a template. Drover computes a value where it
// is used, and nginx where it is set.
func (t *tables) moves(text model.Template) bool {
	return partOfURI.MatchString(string(text)) ||
		slices.ContainsFunc(t.named(text), func(m *table) bool { return m.moving })
}

// table translates the block that defines a variable.
func (s *scope) table(name string, d *directive) (model.Template, error) {
	s.cases += len(d.block) + 1
	if s.cases > maxCases || slices.Contains(s.open, name) {
		return "", fmt.Errorf("$%s depends on itself, or on more than %d lines", name, maxCases)
	}

	s.open = append(s.open, name)
	defer func() { s.open = s.open[:len(s.open)-1] }()

	inner := *s
	of := "$remote_addr"
	inner.match("", pattern{})

	if len(d.args) == 2 {
		of = d.arg(0)
	}

	var m model.Map
	var err error
	m.Of, err = inner.expand(of)
	switch {
	case err != nil:
	case d.name == "map":
		err = inner.mapCases(d, &m)
	case d.name == "geo":
		err = geoCases(d, &m)
	default:
		err = errUnknown
	}

	if err != nil {
		return "", fmt.Errorf("%s of $%s: %w", d.name, name, err)
	}

	return s.add(name, m, d), nil
}

// mapCases sorts the lines of a map as nginx searches them: texts, names with a wildcard, and expressions.
func (s *scope) mapCases(d *directive, m *model.Map) (err error) {
	var ranks [expression + 1][]model.Case
	hostnames := false
	for _, e := range d.block {
		own := *s
		c := model.Case{Pattern: route.QuoteGlob(strings.TrimPrefix(e.name, `\`)), IgnoreCase: true}
		rank := exactName
		if text, ok := strings.CutPrefix(e.name, "~"); ok {
			text, fold := strings.CutPrefix(text, "*")
			p, err := readPattern(text, fold)
			if err != nil || p.except != "" && e != d.block[len(d.block)-1] {
				return cmp.Or(err, errors.New("only its last line can have a lookahead"))
			}

			own.match(m.Of, p)
			c = model.Case{Pattern: p.text, Regex: true, IgnoreCase: fold}
			rank = expression
			ranks[rank] = append(ranks[rank], p.cases("", m.Default)[:min(1, len(p.except))]...)
		}

		if c.Value, err = own.expand(e.arg(0)); err != nil {
			return err
		}

		switch {
		case e.name == "include":
			return errors.New("it lacks an included file")

		case len(e.args) == 0:
			if e.name == "hostnames" {
				hostnames = true
			}
			continue

		case e.name == "default":
			m.Default = c.Value
			continue

		case c.Regex || !hostnames:

		case strings.HasPrefix(e.name, "."):
			ranks[exactName] = append(ranks[exactName], model.Case{
				Pattern:    c.Pattern[1:],
				IgnoreCase: true,
				Value:      c.Value,
			})

			c.Pattern = "*" + c.Pattern
			rank = leadingStar

		case strings.HasPrefix(e.name, "*."):
			c.Pattern = "*" + route.QuoteGlob(e.name[1:])
			rank = leadingStar

		case strings.HasSuffix(e.name, ".*"):
			c.Pattern = route.QuoteGlob(e.name[:len(e.name)-1]) + "*"
			rank = trailingStar
		}

		c.IgnoreCase = c.IgnoreCase && strings.ToLower(c.Pattern) != strings.ToUpper(c.Pattern)
		ranks[rank] = append(ranks[rank], c)
	}

	for _, wild := range ranks[leadingStar:expression] {
		slices.SortStableFunc(wild, func(a, b model.Case) int { return len(b.Pattern) - len(a.Pattern) })
	}

	// nginx drops a final dot from a host name. {host} has none.
	if hostnames && m.Of != "{host}" {
		withDot := pattern{text: `^(.*)\.$`}
		m.Of = s.add("hostname", model.Map{Of: m.Of, Cases: withDot.cases("{1}", ""), Default: m.Of}, nil)
	}

	m.Cases = slices.Concat(ranks[:]...)
	return nil
}

// geoCases sorts the lines of a geo block so that the smallest network counts, and of equal ones the last.
func geoCases(d *directive, m *model.Map) error {
	for _, e := range d.block {
		if network, ok := convert.Network(e.name); ok {
			m.Cases = append(m.Cases, model.Case{
				Networks: []netip.Prefix{network},
				Value:    route.QuoteTemplate(e.arg(0)),
			})
		} else {
			m.Default = route.QuoteTemplate(e.arg(0))
			if e.name != "default" {
				return fmt.Errorf("%q: expected a network or default", e.name)
			}
		}
	}

	slices.Reverse(m.Cases)
	slices.SortStableFunc(m.Cases, func(a, b model.Case) int { return b.Networks[0].Bits() - a.Networks[0].Bits() })
	return nil
}

package firewall

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/lvs"
)

// nftObject is one of the objects that "nft -j list ruleset" prints (libnftables-json(5)).
type nftObject struct {
	Chain *struct {
		Family, Table, Name, Type, Hook, Policy string
		Prio                                    int
	}
	Rule     *nftRule
	Set, Map *nftSet
}

type nftRule struct {
	Family, Table, Chain string
	Handle               int
	Expr                 json.RawMessage
}

type nftSet struct {
	Family, Table, Name string
	Flags, Stmt, Elem   json.RawMessage
	changing            bool // a rule adds or deletes elements
	parsed              map[string]condition
}

// An nftName identifies a chain or a set, or a table if name is empty.
type nftName struct{ family, table, name string }

// ownTable is the nftables table that package announce creates for VRRP's no_accept. It does not
// block traffic to virtual services.
const ownTable = "drover_vrrp"

var (
	nftFamilies = map[string]lvs.Family{"ip": lvs.IPv4, "ip6": lvs.IPv6}
	nftHooks    = map[string]hook{
		"ingress":     ingress,
		"prerouting":  prerouting,
		"input":       localIn,
		"postrouting": postrouting,
	}
)

// An nftParser turns nft's objects into chains.
type nftParser struct {
	texts  map[nftHandle]string
	left   *budget
	all    []*chain
	chains map[nftName]*chain
	rules  map[*chain][]*nftRule
	sets   map[nftName]*nftSet
}

// parseNFT parses the output of "nft -j list ruleset", or of several "nft -j list table".
//
// The tables of iptables-nft are in there too, and neither program shows all rules correctly: nft
// hides the options of iptables' extensions, and iptables-save drops what only nft can write,
// sometimes silently. So a rule is taken from the twins, which iptables-nft-save printed, only if
// it has such an extension.
func parseNFT(text string, texts map[nftHandle]string, twins []*iptablesChains, left *budget) ([]*chain, error) {
	if strings.Count(text, `{"rule":`)+strings.Count(text, `{"chain":`) > maxRules {
		return nil, errTooManyRules
	}

	const valuesPerMatch = 3 // at least: the statement, its key and its value
	if strings.Count(text, ",") > maxParts || valuesPerMatch*strings.Count(text, `{"match":`) > maxValues {
		return nil, errTooManyValues
	}

	p := &nftParser{
		texts:  texts,
		left:   left,
		chains: map[nftName]*chain{},
		rules:  map[*chain][]*nftRule{},
		sets:   map[nftName]*nftSet{},
	}

	for d := json.NewDecoder(strings.NewReader(text)); d.More(); {
		if err := p.decode(d); err != nil {
			return nil, err
		}
	}

	twinOf := map[*chain]*chain{}
	original := map[*chain]*chain{}
	for name, c := range p.chains {
		for _, t := range twins {
			twin := t.byName[name.table+" "+name.name]
			if twin != nil && t.family == nftFamilies[name.family] {
				original[twin] = c
				if twin.count == len(p.rules[c]) {
					twinOf[c] = twin
					c.where = twin.where
				}
			}
		}
	}

	for _, c := range p.all {
		for _, r := range p.rules[c] {
			p.addRule(c, r, twinOf[c], original)
			if !left.spend(0) {
				return nil, errTooManyValues
			}
		}
	}

	return p.all, nil
}

// decode reads the objects of one listing, one at a time, and leaves rules and elements as text.
func (p *nftParser) decode(d *json.Decoder) error {
	for _, want := range []json.Token{json.Delim('{'), "nftables", json.Delim('[')} {
		if got, err := d.Token(); err != nil || got != want {
			return errors.New("expected a ruleset in JSON")
		}
	}

	for n := 0; d.More(); n++ {
		var o nftObject
		if err := d.Decode(&o); err != nil {
			if _, syntax := errors.AsType[*json.SyntaxError](err); syntax { // since Go 1.27, also for a list without its end
				return fmt.Errorf("the JSON breaks off: %w", err)
			}
			return err
		}

		if n > 2*maxRules { // tables, sets and counters are objects too
			return errTooManyRules
		}

		if err := p.add(o); err != nil {
			return err
		}
	}

	for _, want := range []json.Delim{']', '}'} {
		if got, err := d.Token(); err != nil || got != want {
			return errors.New("the JSON breaks off")
		}
	}

	return nil
}

func (p *nftParser) add(o nftObject) error {
	for _, s := range []*nftSet{o.Set, o.Map} {
		if s != nil {
			p.sets[nftName{s.Family, s.Table, s.Name}] = s
		}
	}

	if c := o.Chain; c != nil {
		made := &chain{
			where:    "nft " + c.Family + " " + c.Table + " " + c.Name,
			family:   nftFamilies[c.Family],
			hook:     nftHooks[c.Hook],
			priority: c.Prio,
			nat:      c.Type == "nat",
			drops:    c.Policy == "drop",
		}
		leavesBridge := c.Family == "bridge" && made.hook == postrouting
		switch {
		case c.Table == ownTable || c.Family == "arp" || leavesBridge:
			made.hook = noHook
		case c.Family == "bridge" && made.hook != noHook:
			made.hook = ingress
		}

		p.all = append(p.all, made)
		p.chains[nftName{c.Family, c.Table, c.Name}] = made
	}

	if r := o.Rule; r != nil {
		c := p.chains[nftName{r.Family, r.Table, r.Chain}]
		if c == nil {
			return fmt.Errorf("chain %q is not declared", clip(r.Chain))
		}
		p.rules[c] = append(p.rules[c], r)
		p.noteChangedSets(r)
	}

	return nil
}

// noteChangedSets marks the sets that a rule changes, as in "add @seen { ip saddr }".
func (p *nftParser) noteChangedSets(r *nftRule) {
	if !bytes.Contains(r.Expr, []byte(`"elem"`)) && !bytes.Contains(r.Expr, []byte(`"meter"`)) {
		return
	}

	for _, statement := range list(p.tree(r.Expr)) {
		_, body := only(statement)
		for _, key := range []string{"set", "map", "name"} {
			if s := p.set(r, str(get(body, key))); s != nil {
				s.changing = true
			}
		}
	}
}

// addRule parses a rule and appends it to c. twin is the same chain as iptables printed it, or nil.
func (p *nftParser) addRule(c *chain, r *nftRule, twin *chain, original map[*chain]*chain) {
	c.count++
	at := Place{c.where, c.count, p.texts[nftHandle{nftName{r.Family, r.Table, ""}, r.Handle}]}
	if twin != nil {
		t := twin.rules[c.count-1]
		if bytes.Contains(r.Expr, []byte(`{"xt":`)) && (t.to == nil || original[t.to] != nil) {
			t.to = original[t.to]
			c.rules = append(c.rules, t)
			return
		}

		if bytes.Contains(r.Expr, []byte(`{"counter":`)) { // iptables adds one to each rule
			at.Text = t.Text
		}
	}

	b := nftBuilder{nftParser: p, from: r, rule: &rule{Place: at}}
	c.rules = append(c.rules, b.build()...)
}

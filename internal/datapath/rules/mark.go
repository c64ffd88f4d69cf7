package rules

import (
	"cmp"
	"math"
	"slices"

	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/control"
)

// A MarkSpec says which packets get a firewall mark. An empty field matches every packet.
type MarkSpec struct {
	Mark        *uint32    `json:"mark"`
	Mask        *uint32    `json:"mask,omitempty"` // the bits to set; default: all
	Protocol    string     `json:"protocol,omitempty" jsonschema:"enum=tcp,enum=udp,enum=sctp"`
	Family      lvs.Family `json:"family,omitempty" jsonschema:"enum=4,enum=6"` // for a rule without addresses
	Destination string     `json:"destination,omitempty" jsonschema:"example=192.0.2.100"`
	Ports       string     `json:"ports,omitempty" jsonschema:"example=8000-8099"`
	Source      string     `json:"source,omitempty" jsonschema:"example=203.0.113.0/24"`
	SourcePorts string     `json:"source_ports,omitempty" jsonschema:"example=1024-65535"`
	Interface   string     `json:"interface,omitempty"` // on which the packets arrive
}

// A MarkRule is an active mark rule, with the number of packets it has matched.
type MarkRule struct {
	Number int `json:"number"`
	MarkSpec
	Packets uint64 `json:"packets"`
}

func markSpec(r lvs.MarkRule) MarkSpec {
	s := MarkSpec{
		Mark:        &r.Value,
		Mask:        &r.Mask,
		Protocol:    protocolText(r.Protocol),
		Interface:   r.Interface,
		Destination: prefixText(r.Destination),
		Ports:       r.Ports.String(),
		Source:      prefixText(r.Source),
		SourcePorts: r.SourcePorts.String(),
	}
	if s.Source == "" && s.Destination == "" {
		s.Family = r.Only
	}

	return s
}

func (s MarkSpec) rule() (r lvs.MarkRule, err error) {
	if s.Mark == nil { // 0 would clear the marks of earlier rules
		return r, control.Invalid("mark", "mark is missing: expected a number of 32 bits")
	}

	r = lvs.MarkRule{Value: *s.Mark, Mask: math.MaxUint32, Only: s.Family, Interface: s.Interface}
	if s.Mask != nil {
		r.Mask = *s.Mask
	}

	var ok bool
	r.Protocol, ok = protocols[s.Protocol]
	if !ok {
		return r, control.Invalid("protocol", "--proto %s: expected tcp, udp or sctp", s.Protocol)
	}

	if s.Family != 0 && s.Family != lvs.IPv4 && s.Family != lvs.IPv6 {
		return r, control.Invalid("family", "--family %d: expected 4 or 6", s.Family)
	}

	if r.Destination, err = ParsePrefix(s.Destination); err != nil {
		return r, control.Invalid("destination", "--dst %s: expected ADDRESS or ADDRESS/BITS", s.Destination)
	}

	if r.Source, err = ParsePrefix(s.Source); err != nil {
		return r, control.Invalid("source", "--src %s: expected ADDRESS or ADDRESS/BITS", s.Source)
	}

	if r.Ports, err = parsePorts(s.Ports); err != nil {
		return r, control.Invalid("ports", "--dport: %v", err)
	}

	if r.SourcePorts, err = parsePorts(s.SourcePorts); err != nil {
		return r, control.Invalid("source_ports", "--sport: %v", err)
	}

	if err := r.Check(); err != nil {
		return r, control.Invalid("family", "%v", err)
	}

	return r, nil
}

func parsePorts(text string) (lvs.PortRange, error) {
	if text == "" {
		return lvs.PortRange{}, nil
	}
	return lvs.ParsePortRange(text)
}

// Marks lists the mark rules in their order.
func Marks() ([]MarkRule, error) {
	stored, err := read(active.Table.Marks)
	all := make([]MarkRule, len(stored))
	for i, r := range stored {
		all[i] = MarkRule{i + 1, markSpec(r), r.Hits}
	}
	return all, err
}

// NewMarks is a request to add mark rules.
type NewMarks struct {
	Rules []MarkSpec `json:"rules"`
	At    int        `json:"at,omitempty" jsonschema:"minimum=1"` // the number that the first one gets; default: after the last
}

// NewMarksOf builds the request that adds the given mark rules.
func NewMarksOf(at int, added ...lvs.MarkRule) NewMarks {
	n := NewMarks{At: at}
	for _, r := range added {
		n.Rules = append(n.Rules, markSpec(r))
	}
	return n
}

// AddMarks inserts mark rules at the requested position, and returns how many there are afterwards.
func AddMarks(n NewMarks) (Count, error) {
	added, err := parseRules(n.Rules, MarkSpec.rule)
	if err != nil {
		return Count{}, err
	}

	return changeMarks(func(all []lvs.MarkRule) ([]lvs.MarkRule, error) {
		at := cmp.Or(n.At, len(all)+1)
		if at < 1 || at > len(all)+1 {
			return nil, control.Invalid("at", "at %d: expected 1 to %d", at, len(all)+1)
		}
		return slices.Insert(all, at-1, added...), nil
	})
}

// A MarkNumber names a mark rule by its place in the list.
type MarkNumber struct {
	Number int `json:"number" jsonschema:"minimum=1"`
}

// DeleteMark deletes one mark rule, and returns how many remain.
func DeleteMark(n MarkNumber) (Count, error) {
	if n.Number < 1 {
		return Count{}, control.Invalid("number", "number %d: expected the number of a rule, from 1", n.Number)
	}

	return changeMarks(func(all []lvs.MarkRule) ([]lvs.MarkRule, error) {
		if n.Number > len(all) {
			return nil, control.NotFound("number", "there are only %d rules", len(all))
		}
		return slices.Delete(all, n.Number-1, n.Number), nil
	})
}

// FlushMarks deletes all mark rules.
func FlushMarks() (Count, error) {
	return changeMarks(func([]lvs.MarkRule) ([]lvs.MarkRule, error) { return nil, nil })
}

func changeMarks(change func([]lvs.MarkRule) ([]lvs.MarkRule, error)) (Count, error) {
	return locked(func(t active.Table) (Count, error) {
		all, err := t.Marks()
		if err != nil {
			return Count{}, err
		}

		if all, err = change(all); err != nil {
			return Count{}, err
		}

		if err := t.CheckMarks(all); err != nil {
			return Count{}, refused("rules", "%v", err)
		}

		return Count{len(all)}, t.SetMarks(all)
	})
}

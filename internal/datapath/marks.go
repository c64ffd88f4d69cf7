package datapath

import (
	"fmt"
	"net/netip"
	"slices"
	"sync/atomic"

	"github.com/drover-lvs/drover/internal/lvs"
)

const maxMarkRules = 256 // MAX_MARK_RULES of bpf/maps/types.h

// MaxMarkRules is how many mark rules the data path holds.
const MaxMarkRules = maxMarkRules

// markHalf is the bit of control.marks that says which half of the double-buffered map mark_rules holds the active
// firewall-mark rules.
const markHalf = 1 << 31

// markList returns where the active firewall-mark rules start in the map mark_rules, and how many there are.
func (t *Table) markList() (first, n uint32) {
	word := atomic.LoadUint32(&t.control.at(0).Marks)
	if word&markHalf != 0 {
		first = maxMarkRules
	}
	return first, min(word&^markHalf, maxMarkRules)
}

// Marks returns the firewall-mark rules in order, each with the number of packets it has matched.
func (t *Table) Marks() ([]lvs.MarkRule, error) {
	if _, n := t.markList(); n == 0 {
		return nil, nil
	}

	rows, err := mapArray[directorMarkRule](t.maps.MarkRules)
	if err != nil {
		return nil, err
	}
	defer rows.close() //nolint:errcheck // only read

	first, n := t.markList()
	var rules []lvs.MarkRule
	for i := range n {
		rules = append(rules, markRuleFrom(rows.at(first+i)))
	}

	return rules, nil
}

// SetMarks replaces the mark rules atomically. If a rule is invalid, the error names it by its 1-based number and
// nothing changes.
func (t *Table) SetMarks(rules []lvs.MarkRule) error {
	made, err := t.newMarkRules(rules)
	if err != nil {
		return err
	}

	rows, err := mapArray[directorMarkRule](t.maps.MarkRules)
	if err != nil {
		return err
	}
	defer rows.close() //nolint:errcheck // the rules are written

	old, _ := t.markList()
	first, half := uint32(maxMarkRules), uint32(markHalf)
	if old != 0 {
		first, half = 0, 0
	}

	for i := range made {
		*rows.at(first + uint32(i)) = made[i]
	}

	if len(made) > 0 {
		t.setUses(usesMarks, usesMarks)
	}

	atomic.StoreUint32(&t.control.at(0).Marks, half|uint32(len(made)))
	if len(made) == 0 {
		t.setUses(usesMarks, 0)
	}

	return nil
}

// CheckMarks validates rules as SetMarks does, without installing them.
func (t *Table) CheckMarks(rules []lvs.MarkRule) error {
	_, err := t.newMarkRules(rules)
	return err
}

func (t *Table) newMarkRules(rules []lvs.MarkRule) ([]directorMarkRule, error) {
	if len(rules) > maxMarkRules {
		return nil, fmt.Errorf("%d mark rules: expected at most %d", len(rules), maxMarkRules)
	}

	made := make([]directorMarkRule, len(rules))
	for i, r := range rules {
		var err error
		if made[i], err = t.newMarkRule(r); err != nil {
			return nil, fmt.Errorf("mark rule %d: %w", i+1, err)
		}
	}

	return made, nil
}

func (t *Table) newMarkRule(r lvs.MarkRule) (directorMarkRule, error) {
	if err := r.Check(); err != nil {
		return directorMarkRule{}, err
	}

	row := directorMarkRule{
		Protocol: uint8(r.Protocol),
		Family:   uint8(r.Family()),
		Value:    r.Value,
		Mask:     r.Mask,
		Hits:     r.Hits,
		Sports:   portRange(r.SourcePorts),
		Dports:   portRange(r.Ports),
	}

	row.Source, row.SourceMask = maskedPrefix(r.Source)
	row.Destination, row.DestinationMask = maskedPrefix(r.Destination)

	if r.Interface != "" {
		index, err := t.folder.ruleIndex(r.Interface)
		if err != nil || len(r.Interface) >= len(row.Interface) {
			return row, fmt.Errorf("interface %q does not exist here", r.Interface)
		}
		row.Ifindex = index
		copy(row.Interface[:], r.Interface)
	}

	return row, nil
}

// maskedPrefix converts a prefix to an address and a bit mask. The zero Prefix matches every address.
func maskedPrefix(p netip.Prefix) (addr, mask directorAddr) {
	if !p.IsValid() {
		return addr, mask
	}

	bits := p.Bits()
	if p.Addr().Is4() {
		bits += 96
	}

	for i := range mask.Byte {
		mask.Byte[i] = 0xff << (8 - min(max(bits-8*i, 0), 8))
	}

	return mapped(p.Masked().Addr()), mask
}

// prefixFrom converts an address and a bit mask back to a prefix. It is the inverse of maskedPrefix.
func prefixFrom(addr, mask directorAddr) netip.Prefix {
	if mask == (directorAddr{}) {
		if addr == mask {
			return netip.Prefix{}
		}
	}

	a := netip.AddrFrom16(addr.Byte)
	bits := prefixLength(mask)
	if a.Is4In6() && bits >= 96 {
		return netip.PrefixFrom(a.Unmap(), bits-96)
	}

	return netip.PrefixFrom(a, bits)
}

func portRange(r lvs.PortRange) [2]uint16 {
	if r == (lvs.PortRange{}) {
		return [2]uint16{0, 65535}
	}
	return [2]uint16{r.First, r.Last}
}

func portRangeFrom(r [2]uint16) lvs.PortRange {
	if r == [2]uint16{0, 65535} {
		return lvs.PortRange{}
	}
	return lvs.PortRange{First: r[0], Last: r[1]}
}

func markRuleFrom(row *directorMarkRule) lvs.MarkRule {
	name := row.Interface[:]
	if end := slices.Index(name, 0); end >= 0 {
		name = name[:end]
	}

	return lvs.MarkRule{
		Value:       row.Value,
		Mask:        row.Mask,
		Protocol:    lvs.Protocol(row.Protocol),
		Only:        lvs.Family(row.Family),
		Source:      prefixFrom(row.Source, row.SourceMask),
		Destination: prefixFrom(row.Destination, row.DestinationMask),
		SourcePorts: portRangeFrom(row.Sports),
		Ports:       portRangeFrom(row.Dports),
		Interface:   string(name),
		Hits:        atomic.LoadUint64(&row.Hits),
	}
}

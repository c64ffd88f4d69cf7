// Package gtid parses and compares the global transaction IDs of MariaDB and MySQL. A List works with both servers.
// A Set is MySQL's own form.
package gtid

import (
	"fmt"
	"slices"
	"strings"
)

// An ID names a run of transactions. On MariaDB it is the last of them: DOMAIN-SERVER-SEQUENCE.
// With gtid_strict_mode the sequence only grows within a domain. On MySQL it is an interval, and
// the other fields are zero.
type ID struct {
	Domain, Server uint32
	Seq            uint64
	Interval       Interval
}

// String returns a MariaDB GTID as the server prints it.
func (g ID) String() string { return fmt.Sprintf("%d-%d-%d", g.Domain, g.Server, g.Seq) }

// List is a list of GTIDs. As a position, it holds the last transaction of each domain. As a history, it holds the
// last transaction of each server in each domain. On MySQL, both are the set of all transactions.
type List []ID

// IsSet reports whether l holds MySQL's intervals.
func (l List) IsSet() bool { return len(l) > 0 && l[0].Interval.Source != "" }

func (l List) set() Set {
	intervals := make([]Interval, len(l))
	for i, g := range l {
		intervals[i] = g.Interval
	}
	return NewSet(intervals...)
}

func fromSet(set Set) (l List) {
	for _, interval := range set {
		l = append(l, ID{Interval: interval})
	}
	return l
}

// Count returns the number of transactions up to the position l.
func (l List) Count() uint64 { return List(nil).Behind(l) }

// Parse reads a MariaDB position such as "0-1-5,7-2-3", or a MySQL GTID set. An empty text is an empty list.
func Parse(text string) (List, error) {
	if strings.Contains(text, ":") {
		set, err := ParseSet(text)
		return fromSet(set), err
	}

	var list List
	for word := range strings.FieldsSeq(strings.ReplaceAll(text, ",", " ")) {
		g, ok := Scan(word)
		if !ok || g.String() != word {
			return nil, fmt.Errorf("%q is not a GTID", word)
		}
		list = append(list, g)
	}

	return list, nil
}

// Scan reads the MariaDB GTID at the start of text, and reports whether there is one. Unlike Parse, it ignores what
// follows the GTID.
func Scan(text string) (g ID, ok bool) {
	_, err := fmt.Sscanf(text, "%d-%d-%d", &g.Domain, &g.Server, &g.Seq)
	return g, err == nil
}

// String returns the list as its server reads it.
func (l List) String() string {
	if l.IsSet() {
		return l.set().String()
	}

	words := make([]string, len(l))
	for i, g := range l {
		words[i] = g.String()
	}

	return strings.Join(words, ",")
}

// Has reports whether the history l includes the transaction g.
func (l List) Has(g ID) bool {
	if one := (List{g}); one.IsSet() {
		return l.Behind(one) == 0
	}
	return slices.ContainsFunc(l, func(h ID) bool {
		return h.Domain == g.Domain && h.Server == g.Server && h.Seq >= g.Seq
	})
}

// Lacks returns the GTIDs of other that the history l does not include.
func (l List) Lacks(other List) List {
	if other.IsSet() {
		return fromSet(other.set().Subtract(l.set()))
	}
	return slices.DeleteFunc(slices.Clone(other), l.Has)
}

// LastSeq returns the highest sequence number in a domain.
func (l List) LastSeq(domain uint32) (seq uint64) {
	for _, g := range l {
		if g.Domain == domain {
			seq = max(seq, g.Seq)
		}
	}
	return seq
}

// Behind returns how many transactions l lacks to reach position, summed over the domains.
func (l List) Behind(position List) (n uint64) {
	if position.IsSet() {
		return position.set().Subtract(l.set()).Count()
	}

	for _, g := range position {
		n += g.Seq - min(g.Seq, l.LastSeq(g.Domain))
	}

	return n
}

// Farthest returns the GTID with the highest sequence number in each domain of the positions. In a tie, the earlier
// argument wins. Of MySQL's sets, it returns the union.
func Farthest(positions ...List) (merged List) {
	all := slices.Concat(positions...)
	if all.IsSet() {
		return fromSet(all.set())
	}

	for _, g := range all {
		if g.Seq == all.LastSeq(g.Domain) && merged.LastSeq(g.Domain) == 0 {
			merged = append(merged, g)
		}
	}

	return merged
}

// UpTo returns the history l cut off at position, in the order that gtid_binlog_state expects.
func (l List) UpTo(position List) (cut List) {
	for _, g := range l {
		if g.Seq < position.LastSeq(g.Domain) && !position.Has(g) {
			cut = append(cut, g)
		}
	}
	return append(cut, position...)
}

package gtid

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

// An Interval is the transactions First to Last of one source, both included.
type Interval struct {
	Source      string // a server's UUID in lower case, followed by ":tag" for tagged transactions
	First, Last uint64
}

// A Set is a set of MySQL transactions, as in @@gtid_executed. Its intervals are sorted, and neither overlap nor touch.
// The zero value is the empty set. No method changes a set.
type Set []Interval

var (
	uuidPattern = lazy.Compile(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)
	tagPattern  = lazy.Compile(`^[a-z_][a-z0-9_]{0,31}$`)
)

// ParseSet reads a set as MySQL prints it, such as "UUID:1-5:7,\nUUID:1-3:tag:1".
func ParseSet(text string) (Set, error) {
	var all []Interval
	for item := range strings.FieldsSeq(strings.ReplaceAll(strings.ToLower(text), ",", " ")) {
		parts := strings.Split(item, ":")
		valid := uuidPattern.MatchString(parts[0])
		source := parts[0]
		for i, part := range parts[1:] {
			if tagPattern.MatchString(part) && i+2 < len(parts) {
				source = parts[0] + ":" + part
				continue
			}

			interval, ok := parseInterval(source, part)
			all = append(all, interval)
			valid = valid && ok
		}

		if !valid || len(parts) == 1 {
			return nil, fmt.Errorf("%q is not a GTID set", item)
		}
	}

	return NewSet(all...), nil
}

func parseInterval(source, text string) (Interval, bool) {
	from, to, isRange := strings.Cut(text, "-")
	if !isRange {
		to = from
	}

	first, err1 := strconv.ParseUint(from, 10, 63)
	last, err2 := strconv.ParseUint(to, 10, 63)
	return Interval{source, first, last}, err1 == nil && err2 == nil && first > 0 && first <= last
}

// NewSet returns the set of the transactions in the intervals, which may overlap.
func NewSet(intervals ...Interval) (set Set) {
	for _, next := range slices.SortedFunc(slices.Values(intervals), func(a, b Interval) int {
		return cmp.Or(cmp.Compare(a.Source, b.Source), cmp.Compare(a.First, b.First))
	}) {
		if n := len(set) - 1; n >= 0 && set[n].Source == next.Source && next.First <= set[n].Last+1 {
			set[n].Last = max(set[n].Last, next.Last)
		} else {
			set = append(set, next)
		}
	}

	return set
}

// String returns the set as MySQL reads it, on one line. The text needs no escaping in SQL.
func (s Set) String() string {
	var b strings.Builder
	for i, in := range s {
		switch {
		case i == 0:
			b.WriteString(in.Source)
		case in.Source != s[i-1].Source:
			b.WriteString("," + in.Source)
		}

		fmt.Fprintf(&b, ":%d", in.First)
		if in.Last > in.First {
			fmt.Fprintf(&b, "-%d", in.Last)
		}
	}

	return b.String()
}

// Union returns the transactions that are in s or in other.
func (s Set) Union(other Set) Set { return NewSet(slices.Concat(s, other)...) }

// Subtract returns the transactions of s that are not in other.
func (s Set) Subtract(other Set) (rest Set) {
	for _, in := range s {
		for _, cut := range other {
			if cut.Source != in.Source || cut.Last < in.First || cut.First > in.Last || in.First > in.Last {
				continue
			}
			if cut.First > in.First {
				rest = append(rest, Interval{in.Source, in.First, cut.First - 1})
			}

			in.First = cut.Last + 1
		}

		if in.First <= in.Last {
			rest = append(rest, in)
		}
	}

	return rest
}

// Contains reports whether s has every transaction of other.
func (s Set) Contains(other Set) bool { return len(other.Subtract(s)) == 0 }

// Count returns the number of transactions.
func (s Set) Count() (n uint64) {
	for _, in := range s {
		n += in.Last - in.First + 1
	}
	return n
}

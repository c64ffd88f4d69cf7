package datapath

import (
	"bytes"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
)

const (
	maxAccessRules   = 131072 // MAX_ACCESS_RULES in bpf/maps/types.h; row 0 of each half means "no rule"
	maxAccessReasons = 4096
	accessDeny       = 1
	accessVIP        = 2
)

// accessMaps holds the BPF maps of the access rules, mapped into memory.
type accessMaps struct {
	nodes   *array[directorAccessNode]
	index   *array[uint64]
	trees   *array[directorAccessTree]
	rules   *array[directorAccessRule]
	reasons *array[directorAccessReason]
}

func (t *Table) mapAccess() (m accessMaps, err error) {
	if m.nodes, err = mapArray[directorAccessNode](t.maps.AccessNodes); err != nil {
		return m, err
	}

	if m.index, err = mapArray[uint64](t.maps.AccessIndex); err != nil {
		return m, err
	}

	if m.trees, err = mapArray[directorAccessTree](t.maps.AccessTrees); err != nil {
		return m, err
	}

	if m.rules, err = mapArray[directorAccessRule](t.maps.AccessRules); err != nil {
		return m, err
	}

	m.reasons, err = mapArray[directorAccessReason](t.maps.AccessReasons)
	return m, err
}

func (m accessMaps) close() {
	for _, c := range []interface{ close() error }{m.nodes, m.index, m.trees, m.rules, m.reasons} {
		_ = c.close() // the writes are already in the maps
	}
}

// accessList returns which half of the double-buffered access maps is active, and how many rules it holds.
func (t *Table) accessList() (half, n uint32) {
	word := atomic.LoadUint32(&t.control.at(0).Access)
	return word & 1, min(word>>1, maxAccessRules-1)
}

// AccessRules returns the rules that have not expired, sorted by lvs.CompareAccess.
func (t *Table) AccessRules() ([]lvs.AccessRule, error) {
	half, n := t.accessList()
	if err := t.followGrowth(); err != nil || n == 0 {
		return nil, err
	}

	m, err := t.mapAccess()
	if err != nil {
		return nil, err
	}
	defer m.close()

	hits, err := quickHits(t.maps.RuleHits, half, n)
	if err != nil {
		return nil, err
	}

	boot := bootTime()
	names := map[uint32]string{0: ""}
	var rules []lvs.AccessRule
	for i := uint32(1); i <= n; i++ {
		row := m.rules.at(half*maxAccessRules + i)
		r := accessRuleFrom(row, m.reasons.at(half*maxAccessReasons+uint32(row.Reason)), boot)
		r.Hits += hits[i]

		index := atomic.LoadUint32(&row.Ifindex)
		if _, known := names[index]; !known {
			names[index] = t.folder.ruleInterface(index)
		}
		r.Interface = names[index]

		if r.Expires.IsZero() || time.Now().Before(r.Expires) {
			rules = append(rules, r)
		}
	}

	return rules, nil
}

// MaxAccessRules is how many access rules the data path holds.
const MaxAccessRules = maxAccessRules - 1

// PrepareAccessRules validates rules, given in any order, and returns a function that installs them. The switch is
// atomic: a packet sees either the old list or the new one.
func (t *Table) PrepareAccessRules(rules []lvs.AccessRule) (set func() error, err error) {
	rules = slices.Clone(rules)
	slices.SortFunc(rules, lvs.CompareAccess)

	if len(rules) >= maxAccessRules {
		return nil, fmt.Errorf("%d access rules: expected at most %d", len(rules), maxAccessRules-1)
	}

	half, _ := t.accessList()
	half ^= 1

	next, heads := chainRules(rules)
	image, err := newAccessImage(heads, half)
	if err != nil {
		return nil, err
	}

	rows, reasons, err := t.accessRows(rules, next)
	if err != nil {
		return nil, err
	}
	if len(rows) == 0 && t.grown&groupAccessMaps == 0 {
		return func() error { return nil }, nil // no rule was ever installed
	}

	if err := t.grow(groupAccessMaps); err != nil {
		return nil, err
	}

	return func() error { return t.writeAccess(half, image, rows, reasons) }, nil
}

// writeAccess fills the inactive half of the access maps and makes it the active one.
func (t *Table) writeAccess(
	half uint32, image *accessImage, rows []directorAccessRule, reasons []directorAccessReason,
) error {
	m, err := t.mapAccess()
	if err != nil {
		return err
	}
	defer m.close()

	if err := clearQuickHits(t.maps.RuleHits, half, uint32(len(rows))); err != nil {
		return err
	}

	for i, node := range image.nodes {
		m.nodes.at(half*accessNodes + uint32(i)).Key = node
	}

	copy(m.index.elements[half*accessIndex:], image.index[:])
	copy(m.trees.elements[half*accessTrees:], image.trees)
	copy(m.rules.elements[half*maxAccessRules+1:], rows)
	copy(m.reasons.elements[half*maxAccessReasons:], reasons)

	if len(rows) > 0 {
		t.setUses(usesAccess, usesAccess)
	}

	// The word below can repeat, so it alone does not invalidate cached decisions (bpf/quick/quick_access.h).
	t.invalidateLanes()
	atomic.StoreUint32(&t.control.at(0).Access, uint32(len(rows))<<1|half)

	if len(rows) == 0 {
		t.setUses(usesAccess, 0)
	}

	return nil
}

// accessRows converts access rules to BPF map rows. It also returns the distinct texts that users gave as the rules'
// reasons. A row refers to its reason by index, and index 0 means none.
func (t *Table) accessRows(rules []lvs.AccessRule, next []uint32) ([]directorAccessRule, []directorAccessReason, error) {
	rows := make([]directorAccessRule, len(rules))
	reasons := make([]directorAccessReason, 1)
	known := map[string]uint16{"": 0}
	interfaces := map[string]uint32{"": 0}
	boot := bootTime()
	for i, r := range rules {
		if i > 0 && r.Same(rules[i-1]) {
			return nil, nil, fmt.Errorf("access rule for %s: two rules are for the same packets", r.Source)
		}

		row := directorAccessRule{
			Hits:     r.Hits,
			Next:     next[i],
			Port:     bigEndian(r.Port),
			Protocol: uint8(r.Protocol),
			Prefix:   mapped(r.Source.Addr()),
			Family:   uint8(lvs.FamilyOf(r.Source.Addr())),
			Bits:     uint8(r.Source.Bits()),
		}

		if r.Deny {
			row.Flags |= accessDeny
		}

		if r.VIP.IsValid() {
			row.Flags |= accessVIP
			row.Vip = mapped(r.VIP)
		}

		if !r.Expires.IsZero() {
			row.Expires = expirySecond(r.Expires, boot)
		}

		index, ok := interfaces[r.Interface]
		if !ok {
			var err error
			if index, err = t.folder.ruleIndex(r.Interface); err != nil {
				return nil, nil, fmt.Errorf("access rule for %s: %w", r.Source, err)
			}
			interfaces[r.Interface] = index
		}

		row.Ifindex = index
		row.Reason, ok = known[r.Reason]
		if !ok {
			if len(r.Reason) > lvs.MaxReason || len(reasons) == maxAccessReasons {
				return nil, nil, fmt.Errorf("access rule for %s: expected a reason of at most %d bytes, and at most %d different reasons",
					r.Source, lvs.MaxReason, maxAccessReasons-1)
			}

			row.Reason = uint16(len(reasons))
			known[r.Reason] = row.Reason
			var text directorAccessReason
			copy(text.Text[:], r.Reason)
			reasons = append(reasons, text)
		}

		rows[i] = row
	}

	return rows, reasons, nil
}

func accessRuleFrom(row *directorAccessRule, reason *directorAccessReason, boot time.Time) lvs.AccessRule {
	r := lvs.AccessRule{
		Deny:     row.Flags&accessDeny != 0,
		Source:   netip.PrefixFrom(unmapped(row.Prefix, row.Family), int(row.Bits)),
		Protocol: lvs.Protocol(row.Protocol),
		Port:     bigEndian(row.Port),
		Reason:   string(bytes.TrimRight(reason.Text[:], "\x00")),
		Hits:     atomic.LoadUint64(&row.Hits),
	}

	if row.Flags&accessVIP != 0 {
		r.VIP = netip.AddrFrom16(row.Vip.Byte).Unmap()
	}
	if row.Expires != 0 {
		r.Expires = expiryTime(row.Expires, boot)
	}

	return r
}

// expirySecond converts the end of a rule to the data path's clock. expiryTime is its inverse: both
// round the time of the boot in the same way, so rewriting a rule does not move its end. The data
// path compares seconds as signed numbers, and would take a rule that ends over 68 years after the
// boot for expired. Such a rule ends then instead.
func expirySecond(t, boot time.Time) uint32 {
	return uint32(min(max(1, t.Unix()-boot.Round(time.Second).Unix()), math.MaxInt32))
}

func expiryTime(second uint32, boot time.Time) time.Time {
	return boot.Round(time.Second).Add(time.Duration(second) * time.Second)
}

// bootTime returns the wall-clock time at which CLOCK_MONOTONIC was 0.
func bootTime() time.Time {
	var now unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &now); err != nil {
		return time.Time{}
	}
	return time.Now().Add(-time.Duration(now.Nano()))
}

// AccessLimit returns the per-source rate limit on new connections.
func (t *Table) AccessLimit() (lvs.AccessLimit, error) {
	c := t.control.at(0)
	return lvs.AccessLimit{Rate: atomic.LoadUint32(&c.LimitRate), Burst: atomic.LoadUint32(&c.LimitBurst)}, nil
}

// maxLimit caps the rate and the burst, so that a burst, counted in thousandths of a token, fits in 32 bits.
const maxLimit = 1_000_000

// SetAccessLimit sets the per-source rate limit on new connections. The zero value removes it. Values above a million
// return lvs.ErrRange.
func (t *Table) SetAccessLimit(l lvs.AccessLimit) error {
	if l.Rate > maxLimit || l.Burst > maxLimit || l.Rate > 0 && l.Burst == 0 {
		return lvs.ErrRange
	}

	c := t.control.at(0)
	atomic.StoreUint32(&c.LimitBurst, l.Burst)
	atomic.StoreUint32(&c.LimitRate, l.Rate)

	return nil
}

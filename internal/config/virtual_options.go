package config

import (
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
)

var schedulers = strings.Fields("rr wrr lc wlc lblc lblcr sh mh dh fo ovf sed nq twos")

func (b *Builder) readScheduler(s *syntax.Statement) {
	name := b.Text(s)
	if name == "conhash" {
		b.Errorf(s, "conhash is DPVS's: write mh, which is a consistent hash too")
		return
	}

	if name != "" && !slices.Contains(schedulers, name) {
		b.ErrorNear(s, fmt.Sprintf("%q: expected one of %s", name, strings.Join(schedulers, " ")), name, schedulers)
		return
	}

	if name != "" {
		b.virtual.Template.Scheduler = name
	}
}

func (b *Builder) readProtocol(s *syntax.Statement) {
	switch name := strings.ToUpper(b.Text(s)); name {
	case "TCP":
		b.virtual.protocol = lvs.TCP
	case "UDP":
		b.virtual.protocol = lvs.UDP
	case "SCTP":
		b.virtual.protocol = lvs.SCTP
	case "":
	default:
		b.Errorf(s, "%q: expected TCP, UDP or SCTP", name)
	}
}

// defaultPersistence is the timeout for persistence_timeout without a number.
const defaultPersistence = 360 * time.Second

func (b *Builder) readPersistence(s *syntax.Statement) {
	t := &b.virtual.Template
	timeout := defaultPersistence
	if len(s.Words) > 1 {
		n, ok := b.Number(s, 1, 31*24*3600)
		if !ok {
			return
		}
		timeout = time.Duration(n) * time.Second
	}

	t.Flags |= lvs.Persistent
	t.Timeout = timeout
}

// readGranularity reads an IPv4 mask, or the length of an IPv6 prefix.
func (b *Builder) readGranularity(s *syntax.Statement) {
	text := b.Text(s)
	if text == "" {
		return
	}

	v := b.virtual
	t := &v.Template
	if a, err := netip.ParseAddr(text); err == nil && a.Is4() && v.key.Family != lvs.IPv6 {
		t.Netmask = a
	} else if n, err := strconv.Atoi(text); err == nil && n >= 1 && n <= 128 && v.key.Family != lvs.IPv4 {
		t.PrefixLen = n
	} else {
		b.Errorf(s, "%q: expected an IPv4 mask, or a prefix length for IPv6", text)
		return
	}

	t.Flags |= lvs.Persistent
	if t.Timeout == 0 {
		t.Timeout = defaultPersistence
	}
}

func flag(bit lvs.ServiceFlags) readFunc {
	return func(b *Builder, _ *syntax.Statement) { b.virtual.Template.Flags |= bit }
}

// flagOf returns a readFunc for a flag of the sh or mh scheduler, which must be set on an earlier line. With the other
// of those two schedulers, the flag is accepted and does nothing.
func flagOf(scheduler string, bit lvs.ServiceFlags) readFunc {
	return func(b *Builder, s *syntax.Statement) {
		switch name := b.virtual.Template.Scheduler; name {
		case scheduler:
			b.virtual.Template.Flags |= bit
		case "sh", "mh":
			b.Note(s, "it has no effect for "+name)
		default:
			b.Errorf(s, "it is for lvs_sched %s, which must come before: it is ignored", scheduler)
		}
	}
}

func (b *Builder) readFamily(s *syntax.Statement) {
	switch name := b.Text(s); name {
	case "inet":
		b.setFamily(s, lvs.IPv4)
	case "inet6":
		b.setFamily(s, lvs.IPv6)
	case "":
	default:
		b.Errorf(s, "%q: expected inet or inet6", name)
	}
}

func (b *Builder) setFamily(s *syntax.Statement, family lvs.Family) {
	if v := b.virtual; v.key.Addr.IsValid() && v.key.Family != family {
		b.Errorf(s, "the address is of the other address family: it is ignored")
		return
	}
	b.virtual.family = family
}

// weightOrPercent reads "3" or "60%".
func (b *Builder) weightOrPercent(s *syntax.Statement, least int, number, percent *int) {
	text := b.Text(s)
	if part, ok := strings.CutSuffix(text, "%"); ok {
		if n, ok := b.NumberIn(s, part, least, 100); ok {
			*percent = n
		}
		return
	}

	if n, ok := b.Number(s, least, math.MaxInt32); ok {
		*number = n
	}
}

func (b *Builder) readQuorum(s *syntax.Statement) {
	b.weightOrPercent(s, 1, &b.virtual.Quorum, &b.virtual.QuorumPercent)
}

func (b *Builder) readHysteresis(s *syntax.Statement) {
	b.weightOrPercent(s, 0, &b.virtual.Hysteresis, &b.virtual.HysteresisPercent)
}

func (b *Builder) readSorry(s *syntax.Statement) {
	if addr, ok := b.endpoint(s, 1); ok {
		b.virtual.sorryAddr = &addr
		b.virtual.sorryAt = s.At
	}
}

// looseBool returns a readFunc for a boolean keyword whose value keepalived ignores. Any word but off, false and no
// means true.
func looseBool(at func(*Builder) *bool) readFunc {
	return func(b *Builder, s *syntax.Statement) {
		value := true
		if len(s.Words) > 1 {
			switch s.Words[1] {
			case "off", "false", "no":
				value = false
			}
		}

		*at(b) = value
	}
}

func ownDuration(least time.Duration, at func(*Builder) **time.Duration) readFunc {
	return func(b *Builder, s *syntax.Statement) {
		if d, ok := b.OwnTimer(s, least); ok {
			*at(b) = &d
		}
	}
}

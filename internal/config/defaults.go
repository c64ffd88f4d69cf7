package config

import (
	"cmp"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

// CheckDefaults are the settings that a virtual or real server passes on to its checks. Retry,
// RetryDelay and Warmup are 0 unless the file sets them.
type CheckDefaults struct {
	Alpha                              bool
	Retry                              int
	Delay, Timeout, RetryDelay, Warmup time.Duration
	VirtualHost                        string // from the server's own block

	HasRetry, HasRetryDelay, HasWarmup bool // the file sets them
}

func (s settings) defaults() CheckDefaults {
	var none time.Duration
	return CheckDefaults{
		Alpha:         *cmp.Or(s.alpha, new(false)),
		Retry:         *cmp.Or(s.retry, new(0)),
		Delay:         *cmp.Or(s.delay, new(defaultDelay)),
		Timeout:       *cmp.Or(s.timeout, new(DefaultConnectTimeout)),
		RetryDelay:    *cmp.Or(s.retryDelay, &none),
		Warmup:        *cmp.Or(s.warmup, &none),
		VirtualHost:   s.virtualHost,
		HasRetry:      s.retry != nil,
		HasRetryDelay: s.retryDelay != nil,
		HasWarmup:     s.warmup != nil,
	}
}

// ServerDefaults are the settings that a virtual server passes on to its real servers.
type ServerDefaults struct {
	CheckDefaults
	Destination lvs.Destination // without an address
	Inhibit     bool
	Protocol    lvs.Protocol
	Family      lvs.Family // 0: not known, or both
}

// Defaults returns what the virtual server's block says about all of its real servers.
func (v *VirtualServer) Defaults() ServerDefaults {
	r := &v.raw
	return ServerDefaults{r.defaults(), r.method.destination(netip.AddrPort{}, r.weight), r.inhibit, r.protocol, r.family}
}

// DefaultsOf returns what the checks of one of its real servers inherit.
func (v *VirtualServer) DefaultsOf(r *RealServer) CheckDefaults {
	d := r.raw.or(v.raw.settings).defaults()
	d.VirtualHost = r.raw.virtualHost
	return d
}

// CheckBlock holds settings as a check's own block has them, before defaults and inheritance are applied.
type CheckBlock struct {
	LogAll      bool // log_all_failures
	HasPort     bool // connect_port
	VirtualHost string
	MiscTimeout time.Duration
}

// CheckBlock returns what the file says in the block of r.Checks[i].
func (r *RealServer) CheckBlock(i int) CheckBlock { return r.raw.checks[i] }

// Package active is the data path that the calling thread's network namespace uses: Drover's BPF
// programs, or the kernel's ip_vs. Its callers don't ask which. Each call looks the choice up anew,
// so a switch reaches running processes.
//
// Without a data path the error is datapath.ErrNotLoaded. What only BPF can do fails on ip_vs with a *NeedsBPFError.
package active

import (
	"context"
	"errors"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/lvs/ipvsadm"
)

// A Table is an open data path. datapath.Table documents the methods.
type Table interface {
	ipvsadm.Store
	Drains
	Settings
	Rules
	Inspector
	LacksService(lvs.ServiceKey) bool
	SetVIPs([]datapath.VIP) error
	ReportRepairs(func(*datapath.Health))
}

// Drains is the part of a Table that takes a server out of service.
type Drains interface {
	CountOpen(lvs.ServiceKey, netip.AddrPort) (int, error)
	LastWeight(lvs.ServiceKey, netip.AddrPort) (int32, error)
	Reset(lvs.ServiceKey, netip.AddrPort) ([]lvs.Connection, error)
	Retire(lvs.ServiceKey, netip.AddrPort) error
}

// Settings is the part of a Table that holds tunes and timeouts.
type Settings interface {
	Tunes() []datapath.Tune
	SetTunes(...datapath.Tune) error
	ResetTunes() error
	CommonTimeouts() lvs.ServiceTimeouts
	ServiceTimeouts(lvs.ServiceKey) (lvs.ServiceTimeouts, error)
	SetServiceTimeouts(lvs.ServiceKey, lvs.ServiceTimeouts) error
}

// Rules is the part of a Table that decides which packets are balanced. ip_vs has no rules, and
// accepts only empty ones.
type Rules interface {
	AccessRules() ([]lvs.AccessRule, error)
	PrepareAccessRules([]lvs.AccessRule) (set func() error, err error)
	AccessLimit() (lvs.AccessLimit, error)
	CheckAccessLimit(lvs.AccessLimit) error // whether SetAccessLimit could store one
	SetAccessLimit(lvs.AccessLimit) error
	Marks() ([]lvs.MarkRule, error)
	CheckMarks([]lvs.MarkRule) error
	SetMarks([]lvs.MarkRule) error
	Standby() ([]netip.Addr, error)
	CheckStandby() error // whether SetStandby could put a VIP on standby
	SetStandby(vip netip.Addr, standby bool) error
}

// Inspector is the part of a Table that looks at connections and packets.
type Inspector interface {
	ScanConnections(datapath.Scan, func(lvs.Connection) bool) (next uint32, err error)
	Audit() (*datapath.AuditResult, error)
	Explain(datapath.Query) (*datapath.Explanation, error)
	Incidents() (events []*datapath.Event, skipped uint64, err error)
	Watch(ctx context.Context, filter datapath.Filter, snap uint32, f func(*datapath.Event) error) (hidden uint64, err error)
}

// A path is one of the two data paths. The functions of the same names document its methods.
type path interface {
	load(datapath.Options) (*datapath.Loaded, error)
	unload() error
	open(change bool) (Table, error)
	status() (*datapath.Status, error)
	upgrade(force bool) (*datapath.Upgraded, error)
	reconcile(also []string) (*datapath.Health, error)
	mismatchedVIPs([]datapath.VIP) ([]netip.Addr, error)
	renewLeases([]netip.Addr, time.Duration) error
	await(time.Duration) error
	mirror() Mirror
}

func pathOf(k Kind) path {
	if k == IPVS {
		return kernelPath{}
	}
	return bpfPath{}
}

func current() path { return pathOf(Current().Kind) }

// Open opens the data path. If change is true, it takes the lock that allows one writer at a time,
// and first repairs what Reconcile would.
func Open(change bool) (Table, error) {
	for {
		k := Current().Kind
		t, err := pathOf(k).open(change)
		if !change && err == nil || Current().Kind == k {
			return t, err
		}
		if err == nil { // the choice was switched while we waited for the lock
			_ = t.Close() // nothing was changed
		}
	}
}

// OpenKind is Open for a data path that need not be the current one.
func OpenKind(k Kind, change bool) (Table, error) { return pathOf(k).open(change) }

// With opens the data path, calls f, and closes it.
func With(change bool, f func(Table) error) (err error) {
	t, err := Open(change)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, t.Close()) }() // a daemon outlives a panic in f, and must not keep the lock
	return f(t)
}

// ReadStatus returns the data path's status.
func ReadStatus() (*datapath.Status, error) {
	choice := Current()
	s, err := pathOf(choice.Kind).status()
	if err == nil {
		s.Kind = string(choice.Kind)
		s.Why = choice.Why
	}

	return s, err
}

// Upgrade is datapath.Upgrade. ip_vs is always up to date.
func Upgrade(force bool) (*datapath.Upgraded, error) { return current().upgrade(force) }

// CompleteLoad is datapath.CompleteLoad. On ip_vs it is Reconcile.
func CompleteLoad(also ...string) (*datapath.Health, error) {
	if Current().Kind == IPVS {
		return Reconcile(also...)
	}
	return datapath.CompleteLoad(also...)
}

// Reconcile is datapath.Reconcile. On ip_vs it undoes a transaction whose process was killed.
func Reconcile(also ...string) (*datapath.Health, error) { return current().reconcile(also) }

// MismatchedVIPs is datapath.MismatchedVIPs. ip_vs balances exactly the VIPs that the host has, so none can differ.
func MismatchedVIPs(vips []datapath.VIP) ([]netip.Addr, error) { return current().mismatchedVIPs(vips) }

// RenewLeases is datapath.RenewLeases. On ip_vs the addresses' own lifetimes are the only leases.
func RenewLeases(vips []netip.Addr, d time.Duration) error { return current().renewLeases(vips, d) }

// Await is datapath.Await. It does nothing on ip_vs.
func Await(d time.Duration) error { return current().await(d) }

// A NeedsBPFError reports that something was asked of ip_vs that only BPF can do.
type NeedsBPFError struct {
	What    string // "access rules need"
	Instead string // what to do on ip_vs
}

func (e *NeedsBPFError) Error() string {
	return e.What + " BPF; on ip_vs, " + e.Instead
}

// Is reports whether target is lvs.ErrNeedsBPF.
func (e *NeedsBPFError) Is(target error) bool { return target == lvs.ErrNeedsBPF }

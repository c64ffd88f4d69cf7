package active

import (
	"context"
	"errors"
	"net/netip"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/ipvs"
	"github.com/drover-lvs/drover/internal/lvs"
)

// A kernelTable is the Table of ip_vs. It has none of the things that only BPF has, and refuses to store them.
type kernelTable struct{ *ipvs.Table }

var (
	errAccess   = &NeedsBPFError{"access rules need", "use nftables"}
	errLimit    = &NeedsBPFError{"a rate limit needs", "use nftables"}
	errMarks    = &NeedsBPFError{"mark rules need", "use nftables"}
	errStandby  = &NeedsBPFError{"a VIP on standby needs", "remove its address"}
	errTimeouts = &NeedsBPFError{"a service's own timeouts need", "use ipvsadm --set"}
	errAudit    = &NeedsBPFError{"an audit needs", "see ipvsadm -Lnc"}
	errExplain  = &NeedsBPFError{"explain needs", "run drover doctor"}
	errIncident = &NeedsBPFError{"incidents need", "run drover doctor"}
	errWatch    = &NeedsBPFError{"trace and capture need", "use tcpdump"}
)

// refuseIf returns err if the caller has asked for something, and nil if it has asked for nothing.
func refuseIf(asked bool, err *NeedsBPFError) error {
	if asked {
		return err
	}
	return nil
}

func (kernelTable) AccessRules() ([]lvs.AccessRule, error) { return nil, nil }
func (kernelTable) AccessLimit() (lvs.AccessLimit, error)  { return lvs.AccessLimit{}, nil }
func (kernelTable) Marks() ([]lvs.MarkRule, error)         { return nil, nil }
func (kernelTable) Standby() ([]netip.Addr, error)         { return nil, nil }

func (kernelTable) PrepareAccessRules(rules []lvs.AccessRule) (func() error, error) {
	return func() error { return nil }, refuseIf(len(rules) > 0, errAccess)
}

func (kernelTable) CheckAccessLimit(l lvs.AccessLimit) error    { return refuseIf(l.Rate > 0, errLimit) }
func (t kernelTable) SetAccessLimit(l lvs.AccessLimit) error    { return t.CheckAccessLimit(l) }
func (kernelTable) CheckStandby() error                         { return errStandby }
func (kernelTable) CheckMarks(rules []lvs.MarkRule) error       { return refuseIf(len(rules) > 0, errMarks) }
func (t kernelTable) SetMarks(rules []lvs.MarkRule) error       { return t.CheckMarks(rules) }
func (kernelTable) SetStandby(_ netip.Addr, standby bool) error { return refuseIf(standby, errStandby) }
func (kernelTable) SetVIPs([]datapath.VIP) error                { return nil }

func (t kernelTable) LacksService(k lvs.ServiceKey) bool {
	_, err := t.Service(k)
	return errors.Is(err, lvs.ErrNoService) || errors.Is(err, lvs.ErrServiceNotDefined)
}

func (t kernelTable) ReportRepairs(f func(*datapath.Health)) {
	t.Warn = func(text string) { f(&datapath.Health{Hookless: true, Warnings: []string{text}}) }
}

func (kernelTable) Audit() (*datapath.AuditResult, error)                 { return nil, errAudit }
func (kernelTable) Explain(datapath.Query) (*datapath.Explanation, error) { return nil, errExplain }
func (kernelTable) Incidents() ([]*datapath.Event, uint64, error)         { return nil, 0, errIncident }

func (kernelTable) Watch(context.Context, datapath.Filter, uint32, func(*datapath.Event) error) (uint64, error) {
	return 0, errWatch
}

// ScanConnections numbers the connections in the kernel's order. That order shifts as they come and go, so consecutive
// pages can repeat or miss some.
func (t kernelTable) ScanConnections(s datapath.Scan, yield func(lvs.Connection) bool) (next uint32, err error) {
	var seen uint32
	err = t.EachConnection(s.Service, func(c lvs.Connection) bool {
		seen++
		if seen <= s.After || yield(c) {
			return true
		}
		next = seen
		return false
	})

	return next, err
}

func (t kernelTable) CommonTimeouts() lvs.ServiceTimeouts {
	set, err := t.Timeouts()
	if err != nil {
		return lvs.ServiceTimeouts{}
	}

	all := lvs.ServiceTimeouts{UDP: set.UDP, TCP: lvs.DefaultTCPTimeouts}
	all.TCP[lvs.StateEstablished] = set.TCP
	all.TCP[lvs.StateFinWait] = set.TCPFin

	return all
}

func (t kernelTable) ServiceTimeouts(k lvs.ServiceKey) (lvs.ServiceTimeouts, error) {
	_, err := t.Service(k)
	return lvs.ServiceTimeouts{}, err
}

func (t kernelTable) SetServiceTimeouts(k lvs.ServiceKey, to lvs.ServiceTimeouts) error {
	if _, err := t.Service(k); err != nil {
		return err
	}
	return refuseIf(to != lvs.ServiceTimeouts{}, errTimeouts)
}

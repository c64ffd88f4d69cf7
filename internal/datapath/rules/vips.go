package rules

import (
	"errors"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/control"
)

// A VIPState says whether this director balances a VIP. On standby, its packets go to the host.
type VIPState struct {
	VIP   netip.Addr `json:"vip"`
	State string     `json:"state" jsonschema:"enum=active,enum=standby"`
}

// The states of a VIP.
const (
	VIPActive  = "active"
	VIPStandby = "standby"
)

// SetVIP sets whether this director balances a VIP (active), or passes its packets to the host (standby).
func SetVIP(s VIPState) error {
	if !s.VIP.IsValid() || s.VIP.Zone() != "" {
		return control.Invalid("vip", "vip: expected an IPv4 or IPv6 address")
	}
	if s.State != VIPActive && s.State != VIPStandby {
		return control.Invalid("state", "state %.40q: expected active or standby", s.State)
	}

	err := active.With(true, func(t active.Table) error { return t.SetStandby(s.VIP.Unmap(), s.State == VIPStandby) })
	if errors.Is(err, lvs.ErrMemory) {
		return refused("vip", "%v", err)
	}

	return err
}

// VIPs lists the VIPs of services and those on standby, sorted.
func VIPs() ([]VIPState, error) { return read(vipStates) }

func vipStates(table active.Table) ([]VIPState, error) {
	services, err := table.Services()
	if err != nil {
		return nil, err
	}

	standby, err := table.Standby()
	if err != nil {
		return nil, err
	}

	vips := slices.Clone(standby)
	for _, s := range services {
		if s.Mark == 0 {
			vips = append(vips, s.Addr.Addr())
		}
	}

	slices.SortFunc(vips, netip.Addr.Compare)

	states := make([]VIPState, 0, len(vips))
	for _, vip := range slices.Compact(vips) {
		state := VIPActive
		if slices.Contains(standby, vip) {
			state = VIPStandby
		}
		states = append(states, VIPState{vip, state})
	}

	return states, nil
}

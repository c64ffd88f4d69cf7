package snmp

import (
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/agentx"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// A trapMaker turns what has happened into keepalived's traps.
type trapMaker struct {
	*config.Config
	settings *config.SNMP
	routers  func() *routers
}

// trapStates are the values of VrrpState.
var trapStates = map[string]int{
	status.StateBackup:  1,
	status.StateMaster:  2,
	status.StateFault:   3,
	status.StateStop:    5,
	status.StateDeleted: 6,
}

// authErrors are the values of vrrpTrapAuthErrorType.
var authErrors = map[vrrp.Fault]int{vrrp.FaultAuthType: 1, vrrp.FaultAuthMatch: 2, vrrp.FaultAuth: 3}

// columns returns the given columns of a row as variables. KEEPALIVED-MIB's traps name them without an index.
func columns(entry agentx.OID, row agentx.Row, numbers ...uint32) (all []agentx.Variable) {
	for _, n := range numbers {
		all = append(all, agentx.Variable{Name: entry.Child(n), Value: row[n]})
	}
	return all
}

// keepalivedTrap returns a trap of KEEPALIVED-MIB. Each ends with routerId.
func (t *trapMaker) keepalivedTrap(oid agentx.OID, variables ...[]agentx.Variable) agentx.Trap {
	return agentx.Trap{
		OID: oid,
		Variables: append(slices.Concat(variables...), agentx.Variable{
			Name:  globalOID.Child(2, 0),
			Value: agentx.String(t.Written(t.Global.RouterID)),
		}),
	}
}

func (t *trapMaker) traps(e *pending) (all []agentx.Trap) {
	name := agentx.String(t.Written(e.Instance))
	state := agentx.Integer(trapStates[e.State])
	in := e.Origin.Instance
	switch {
	case e.fault != "":
		return t.faultTraps(e)
	case e.Kind == status.KindVRRPGroup && t.settings.VRRP:
		all = append(all, t.keepalivedTrap(vrrpOID.Child(10, 0, 1), columns(vrrpOID.Child(1, 1), agentx.Row{2: name, 3: state}, 2, 3)))
	case e.Kind == status.KindVRRP && in != nil:
		if t.settings.VRRP {
			all = append(all, t.keepalivedTrap(vrrpOID.Child(10, 0, 2), columns(vrrpOID.Child(3, 1), agentx.Row{2: name, 4: state, 5: initialState(in)}, 2, 4, 5)))
		}
		if e.State == vrrp.Master.String() {
			all = append(all, t.masterTraps(in)...)
		}
	case e.Origin.Virtual != nil && t.settings.Checker:
		all = append(all, t.serverTrap(e))
	}

	return all
}

// masterTraps returns vrrpTrapNewMaster and vrrpv3NewMaster.
func (t *trapMaker) masterTraps(in *vrrpconf.Instance) (all []agentx.Trap) {
	if t.settings.RFCv2 && inRFC2787(in) {
		r := t.routers()
		all = append(all, agentx.Trap{OID: rfc2787OID.Child(0, 1), Variables: []agentx.Variable{
			{Name: rfc2787OID.Child(1, 3, 1, 7).Child(r.index2787(in)...), Value: agentx.IPAddress(r.status(in.Name).Source)},
		}})
	}

	if t.settings.RFCv3 && len(in.VIPs) > 0 {
		r := t.routers()
		s := r.status(in.Name)
		index := r.index6527(in)
		all = append(all, agentx.Trap{OID: rfc6527OID.Child(0, 1), Variables: []agentx.Variable{
			{Name: rfc6527OID.Child(1, 1, 1, 1, 3).Child(index...), Value: agentx.Address(s.Source)},
			{Name: rfc6527OID.Child(1, 2, 5, 1, 2).Child(index...), Value: agentx.Integer(s.Reason)},
		}})
	}

	return all
}

// faultTraps returns vrrpTrapAuthFailure or vrrpv3ProtoError, if the fault has one.
func (t *trapMaker) faultTraps(e *pending) []agentx.Trap {
	i := slices.IndexFunc(t.VRRP.Instances, func(in vrrpconf.Instance) bool { return in.Name == e.Instance })
	if i < 0 {
		return nil
	}

	switch in := &t.VRRP.Instances[i]; {
	case authErrors[e.fault] != 0 && t.settings.RFCv2 && inRFC2787(in):
		index := t.routers().index2787(in)
		return []agentx.Trap{{OID: rfc2787OID.Child(0, 2), Variables: []agentx.Variable{
			{Name: rfc2787OID.Child(1, 5).Child(index...), Value: agentx.IPAddress(e.sender)},
			{Name: rfc2787OID.Child(1, 6).Child(index...), Value: agentx.Integer(authErrors[e.fault])},
		}}}
	case protocolErrors[e.fault] != 0 && t.settings.RFCv3 && len(in.VIPs) > 0:
		return []agentx.Trap{{OID: rfc6527OID.Child(0, 2), Variables: []agentx.Variable{
			{Name: rfc6527OID.Child(1, 2, 5, 1, 6).Child(t.routers().index6527(in)...), Value: agentx.Integer(protocolErrors[e.fault])},
		}}}
	}

	return nil
}

// serverTrap returns realServerStateChange or virtualServerQuorumStateChange.
func (t *trapMaker) serverTrap(e *pending) agentx.Trap {
	v := e.Origin.Virtual
	entry := checkOID.Child(3, 1)
	up := agentx.Truth(e.State == "UP")
	id := identity(t.Config, v)
	id[5] = id[5].If(id[6].Type != 0)
	id[8] = agentx.Truth(id[8] == agentx.Integer(protocols[lvs.TCP])) // the trap knows only TCP and UDP

	counts := agentx.Row{
		20: agentx.Gauge(len(v.RealServers)),
		21: agentx.Gauge(e.Origin.Alive),
		22: agentx.Gauge(v.Quorum),
		23: up,
	}

	virtual := columns(entry, id, 2, 3, 4, 5, 6, 7, 8)
	if e.Kind == status.KindServer {
		server := realRow(v, e.Origin.Real, nil)
		server[6] = up
		return t.keepalivedTrap(checkOID.Child(5, 0, 1), columns(checkOID.Child(4, 1), server, 3, 4, 5, 6), virtual, columns(entry, counts, 21, 20))
	}

	if e.stopping {
		counts[23] = agentx.Integer(3) // shutdown
	}

	return t.keepalivedTrap(checkOID.Child(5, 0, 2), virtual, columns(entry, counts, 23, 22, 21, 20))
}

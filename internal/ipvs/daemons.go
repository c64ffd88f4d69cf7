package ipvs

import (
	"cmp"
	"errors"
	"net/netip"
	"slices"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
)

// IPVS_DAEMON_ATTR_* of linux/ip_vs.h. The port is in host byte order.
const (
	daemonRole = iota + 1
	daemonInterface
	daemonSyncID
	daemonMaxLen
	daemonGroup4
	daemonGroup6
	daemonPort
	daemonTTL
)

var daemonErrors = meanings{
	unix.EEXIST:      lvs.ErrDaemonRuns,
	unix.ESRCH:       lvs.ErrNoDaemon,
	unix.ENODEV:      lvs.ErrNoDevice,
	unix.ENETUNREACH: lvs.ErrUnreachable,
}

// SyncDaemons controls the kernel's sync daemons. Without the module it acts as if none ran.
type SyncDaemons struct{}

// Daemons returns the running daemons, the master first.
func (SyncDaemons) Daemons() ([]lvs.SyncDaemon, error) {
	if !Loaded() {
		return nil, nil
	}

	var all []lvs.SyncDaemon
	err := daemonRequest(cmdGetDaemon, netlink.Dump, nil, func(i int, a *netlink.AttributeDecoder) {
		for len(all) <= i {
			all = append(all, lvs.SyncDaemon{})
		}
		decodeDaemon(&all[i], a)
	})

	slices.SortFunc(all, func(a, b lvs.SyncDaemon) int { return cmp.Compare(a.Role, b.Role) })
	return all, err
}

// StartDaemon starts a daemon. A backup daemon replaces the one that a Mirror has started for itself.
func (s SyncDaemons) StartDaemon(d lvs.SyncDaemon) error {
	err := startDaemon(d)
	if errors.Is(err, lvs.ErrDaemonRuns) && d.Role == lvs.SyncBackup && s.stopInlet() {
		return startDaemon(d)
	}
	return err
}

// StopDaemon stops a daemon, or returns lvs.ErrNoDaemon.
func (SyncDaemons) StopDaemon(role lvs.SyncRole) error {
	if !Loaded() {
		return lvs.ErrNoDaemon
	}
	return daemonRequest(cmdDelDaemon, netlink.Acknowledge, func(e *netlink.AttributeEncoder) {
		e.Uint32(daemonRole, uint32(role))
	}, nil)
}

// Ensure has a daemon run with exactly these settings, which must be complete. It keeps one that already does, such as
// keepalived's, and replaces any other of that role.
func (s SyncDaemons) Ensure(d lvs.SyncDaemon) error {
	running, err := s.Daemons()
	if err != nil || slices.Contains(running, d) {
		return err
	}

	if err := s.StopDaemon(d.Role); err != nil && !errors.Is(err, lvs.ErrNoDaemon) {
		return err
	}

	return explainRefusal(s.StartDaemon(d))
}

var errMixedFamilies = errors.New("ip_vs refuses it: check that each real server has the address family of its service")

// explainRefusal replaces ipvsadm's text for EINVAL, for a daemon whose settings are valid. The kernel starts no daemon
// while a server has another address family than its service.
func explainRefusal(err error) error {
	if errors.Is(err, lvs.ErrInvalidDestination) {
		return errMixedFamilies
	}
	return err
}

func startDaemon(d lvs.SyncDaemon) error {
	return daemonRequest(cmdNewDaemon, netlink.Acknowledge, func(e *netlink.AttributeEncoder) {
		encodeDaemon(e, d)
	}, nil)
}

func daemonRequest(command uint8, flags netlink.HeaderFlags, fill func(*netlink.AttributeEncoder), read func(int, *netlink.AttributeDecoder)) error {
	var r raw
	defer r.close() //nolint:errcheck // the request is answered
	return daemonErrors.of(r.request(command, flags, attrDaemon, fill, read))
}

// encodeDaemon leaves out the settings that are zero, so that the kernel takes its defaults.
func encodeDaemon(e *netlink.AttributeEncoder, d lvs.SyncDaemon) {
	e.Uint32(daemonRole, uint32(d.Role))
	e.String(daemonInterface, d.Interface)
	e.Uint32(daemonSyncID, uint32(d.SyncID))

	if d.MaxLen != 0 {
		e.Uint16(daemonMaxLen, d.MaxLen)
	}

	if d.Group.Is4() {
		e.Bytes(daemonGroup4, d.Group.AsSlice())
	} else if d.Group.Is6() {
		e.Bytes(daemonGroup6, d.Group.AsSlice())
	}

	if d.Port != 0 {
		e.Uint16(daemonPort, d.Port)
	}
	if d.TTL != 0 {
		e.Uint8(daemonTTL, d.TTL)
	}
}

func decodeDaemon(d *lvs.SyncDaemon, a *netlink.AttributeDecoder) {
	switch a.Type() {
	case daemonRole:
		d.Role = lvs.SyncRole(a.Uint32())
	case daemonInterface:
		d.Interface = a.String()
	case daemonSyncID:
		d.SyncID = uint8(a.Uint32())
	case daemonMaxLen:
		d.MaxLen = a.Uint16()
	case daemonGroup4, daemonGroup6:
		d.Group, _ = netip.AddrFromSlice(a.Bytes())
	case daemonPort:
		d.Port = a.Uint16()
	case daemonTTL:
		d.TTL = a.Uint8()
	}
}

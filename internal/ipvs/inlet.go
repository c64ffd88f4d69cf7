package ipvs

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/connsync"
)

// inletDaemon is the backup daemon that an inlet starts if none runs. On lo, no other host can reach it.
var inletDaemon = lvs.SyncDaemon{
	Role:      lvs.SyncBackup,
	Interface: "lo",
	MaxLen:    1472,
	Group:     connsync.DefaultGroup,
	Port:      8847,
	TTL:       1,
}

var errBackupOnly = errors.New(`ip_vs takes connections only through a backup daemon, which would stop all forwarding: run "sysctl -w net.ipv4.vs.backup_only=0"`)

// The kernel drops what does not fit into its daemon's socket, so messages go in bursts with a pause between them.
const (
	inletBurst = 32
	inletPause = 5 * time.Millisecond
)

// An inlet adds connections to ip_vs. The only way in is the backup sync daemon, so it sends that daemon messages which
// never leave this host.
type inlet struct{ started bool }

func (i *inlet) close() error {
	if i.started {
		SyncDaemons{}.stopInlet()
	}
	i.started = false
	return nil
}

// stopInlet stops the backup daemon if it is an inlet's, and reports whether it has.
func (s SyncDaemons) stopInlet() bool {
	running, _ := s.Daemons() // none after an error
	return slices.Contains(running, inletDaemon) && s.StopDaemon(lvs.SyncBackup) == nil
}

// daemon returns the running backup daemon, and starts one if needed.
func (i *inlet) daemon() (lvs.SyncDaemon, error) {
	running, err := SyncDaemons{}.Daemons()
	if err != nil {
		return lvs.SyncDaemon{}, err
	}

	i.started = true // it may be left from a killed process
	if at := slices.IndexFunc(running, func(d lvs.SyncDaemon) bool { return d.Role == lvs.SyncBackup }); at >= 0 {
		return running[at], nil
	}

	if BackupOnly() {
		return lvs.SyncDaemon{}, errBackupOnly
	}

	if err := startDaemon(inletDaemon); err != nil {
		return lvs.SyncDaemon{}, fmt.Errorf("start the kernel's backup daemon on lo: %w", explainRefusal(err))
	}

	return inletDaemon, nil
}

func (i *inlet) send(connections []lvs.SyncedConnection) error {
	d, err := i.daemon()
	if err != nil {
		return err
	}

	conn, err := localSender(d)
	if err != nil {
		return fmt.Errorf("reach the kernel's backup daemon on %s: %w", d.Interface, err)
	}
	defer conn.Close()

	for n, message := range connsync.Pack(d, connections) {
		if n%inletBurst == inletBurst-1 {
			time.Sleep(inletPause)
		}
		if _, err := conn.WriteToUDPAddrPort(message, netip.AddrPortFrom(d.Group, d.Port)); err != nil {
			return fmt.Errorf("pass connections to the kernel's backup daemon on %s: %w", d.Interface, err)
		}
	}

	return nil
}

// localSender returns a socket whose multicast reaches a daemon, and with a TTL of 0 no other host.
func localSender(d lvs.SyncDaemon) (*net.UDPConn, error) {
	device, err := net.InterfaceByName(d.Interface)
	if err != nil {
		return nil, err
	}

	network := "udp4"
	if d.Group.Is6() {
		network = "udp6"
	}

	conn, err := net.ListenUDP(network, nil)
	if err != nil {
		return nil, err
	}

	if d.Group.Is6() {
		p := ipv6.NewPacketConn(conn)
		err = errors.Join(p.SetMulticastInterface(device), p.SetMulticastHopLimit(0), p.SetMulticastLoopback(true))
	} else {
		p := ipv4.NewPacketConn(conn)
		err = errors.Join(p.SetMulticastInterface(device), p.SetMulticastTTL(0), p.SetMulticastLoopback(true))
	}

	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}

	return conn, nil
}

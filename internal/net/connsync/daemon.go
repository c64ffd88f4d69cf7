package connsync

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// Defaults and size limits of a sync daemon, as in ip_vs. Sizes are in bytes.
const (
	DefaultPort = 8848
	defaultTTL  = 1
	// defaultMTU limits a master's messages even if its interface has a larger MTU, because a
	// backup may not accept longer ones.
	defaultMTU       = 1500
	maxPacketSize    = 1<<16 - 1 // of an IP packet
	minBackupPayload = 1024      // lower bound of a backup's MaxLen
	udpHeader        = 8
	ip4Header        = 20
	ip6Header        = 40
	maxPayload       = maxPacketSize - udpHeader
)

// DefaultGroup is the multicast group of IPVS's daemons.
var DefaultGroup = netip.AddrFrom4([4]byte{224, 0, 0, 81})

// Options holds the dependencies and settings of an IPVS sync daemon.
type Options struct {
	Table    Table
	Log      *slog.Logger
	Version0 bool   // send the old IPv4-only format (sync_version 0 of ip_vs); a backup accepts both
	Stats    *Stats // optional
	Ready    func() // optional; called once the socket is open, and again each time it is reopened
}

// Complete fills the zero fields of d with defaults. It fails if the interface is missing or the
// group is not a multicast address.
func Complete(d lvs.SyncDaemon) (lvs.SyncDaemon, error) {
	on, err := net.InterfaceByName(d.Interface)
	if err != nil {
		return d, fmt.Errorf("interface %q: %w", d.Interface, err)
	}

	if !d.Group.IsValid() {
		d.Group = DefaultGroup
	}
	if !d.Group.IsMulticast() {
		return d, fmt.Errorf("group %s: expected a multicast address", d.Group)
	}
	if d.Port == 0 {
		d.Port = DefaultPort
	}
	if d.TTL == 0 {
		d.TTL = defaultTTL
	}

	mtu := defaultMTU
	least := 1
	if d.Role == lvs.SyncBackup {
		mtu = min(max(on.MTU, defaultMTU), maxPacketSize)
		least = minBackupPayload
	}

	if d.MaxLen == 0 {
		d.MaxLen = uint16(payloadSize(mtu, d.Group))
	}

	d.MaxLen = uint16(min(max(int(d.MaxLen), least), payloadSize(maxPacketSize, d.Group)))
	return d, nil
}

// Run runs an IPVS sync daemon until ctx ends. It opens its sockets in the network namespace of the
// calling goroutine. It returns an error only if the daemon can't start; if the interface
// disappears later, Run waits for it to return.
func Run(ctx context.Context, d lvs.SyncDaemon, o Options) error {
	d, err := Complete(d)
	if err != nil {
		return fmt.Errorf("connection sync: %w", err)
	}

	if o.Stats == nil {
		o.Stats = &Stats{}
	}

	log := o.Log.With("role", d.Role.String(), "interface", d.Interface)
	return withSocket(ctx, log, func() (*socket, error) { return openDaemon(d) }, func(s *socket) error {
		log.Info("sync daemon started", "group", d.Group, "port", d.Port, "syncid", d.SyncID)
		if o.Ready != nil {
			o.Ready()
		}
		return runRole(ctx, s, d, o, log)
	})
}

// withSocket opens a socket and passes it to use, and reopens it after each failure until ctx ends. It returns an error
// only if the first open fails.
func withSocket[S io.Closer](ctx context.Context, log *slog.Logger, open func() (S, error), use func(S) error) error {
	for began := false; ; began = true {
		s, err := open()
		if err == nil {
			closeNow := context.AfterFunc(ctx, func() { s.Close() }) // unblocks use
			err = use(s)
			closeNow()
			s.Close()
		} else if !began {
			return fmt.Errorf("connection sync: %w", err)
		}

		if ctx.Err() != nil {
			return nil
		}

		log.Warn("connection sync is waiting for its interface", "error", err)
		if sleep.For(ctx, time.Second) != nil {
			return nil
		}
	}
}

func runRole(ctx context.Context, conn *socket, d lvs.SyncDaemon, o Options, log *slog.Logger) error {
	if d.Role == lvs.SyncBackup {
		b := &backup{table: o.Table, syncID: d.SyncID, stats: o.Stats, log: newRateLogger(log)}
		return b.run(conn)
	}

	m := &master{
		table:  o.Table,
		stats:  o.Stats,
		log:    newRateLogger(log),
		conn:   conn,
		packer: packer{version: version1, maxLen: max(int(d.MaxLen), minMessageSize), syncID: d.SyncID},
	}

	if o.Version0 {
		m.packer.version = 0
	}

	return m.run(ctx)
}

// errInterfaceGone means that a socket's interface was deleted or replaced.
var errInterfaceGone = errors.New("the interface is gone")

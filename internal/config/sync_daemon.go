package config

import (
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
)

// A SyncDaemon is the setting lvs_sync_daemon: an IPVS sync daemon, and the VRRP instance whose state selects its role.
type SyncDaemon struct {
	At       syntax.Position
	Daemon   lvs.SyncDaemon // Role is not set
	Instance string         // the vrrp_instance whose state selects the role; empty: run both roles
	HasID    bool           // SyncID was set; otherwise it is the instance's virtual_router_id
}

// readSyncDaemon reads "INTERFACE [[inst] INSTANCE] [id N] [maxlen N] [port N] [ttl N] [group ADDRESS]".
func (b *Builder) readSyncDaemon(s *syntax.Statement) {
	name := b.Text(s)
	switch {
	case name == "":
		return
	case len(name) > parse.MaxInterfaceName:
		b.Errorf(s, "%q: expected the name of an interface, %d letters at most", name, parse.MaxInterfaceName)
		return
	case global(b).Sync != nil:
		b.Errorf(s, "it is already set: this one is ignored")
		return
	}

	d := &SyncDaemon{At: s.At}
	d.Daemon.Interface = name
	global(b).Sync = d

	rest := s.Words[2:]
	if len(rest) > 0 && !isSyncOption(rest[0]) {
		d.Instance = rest[0]
		rest = rest[1:]
	}

	for ; len(rest) > 0; rest = rest[min(2, len(rest)):] {
		if !isSyncOption(rest[0]) {
			b.Errorf(s, "%q: expected inst, id, maxlen, port, ttl or group", rest[0])
		} else if len(rest) < 2 {
			b.Errorf(s, "%s: expected a value", rest[0])
		} else {
			b.syncOption(s, d, rest[0], rest[1])
		}
	}
}

func isSyncOption(word string) bool {
	switch word {
	case "inst", "id", "maxlen", "port", "ttl", "group":
		return true
	}
	return false
}

func (b *Builder) syncOption(s *syntax.Statement, d *SyncDaemon, name, value string) {
	number := func(low, high int) int {
		n, _ := b.NumberIn(s, value, low, high)
		return n
	}

	switch name {
	case "inst":
		d.Instance = value
	case "id":
		if n, ok := b.NumberIn(s, value, 0, 255); ok {
			d.Daemon.SyncID = uint8(n)
			d.HasID = true
		}
	case "maxlen":
		d.Daemon.MaxLen = uint16(number(1, 65507))
	case "port":
		d.Daemon.Port = uint16(number(1, 65535))
	case "ttl":
		d.Daemon.TTL = uint8(number(1, 255))
	case "group":
		if a, ok := b.Multicast(s, value); ok {
			d.Daemon.Group = a
		}
	}
}

package lvs

import (
	"errors"
	"net/netip"
)

// ErrDaemonRuns is returned on starting a sync daemon that is already running.
var ErrDaemonRuns = errors.New("Daemon has already run") //nolint:staticcheck // ipvsadm's text

// SyncRole is the role of a connection sync daemon. The values match IP_VS_STATE_* in linux/ip_vs.h.
type SyncRole uint8

// The roles of a sync daemon; a director can play both.
const (
	SyncMaster SyncRole = 1 // sends its connections
	SyncBackup SyncRole = 2 // receives them
)

// String returns the role's name as ipvsadm prints it: master or backup.
func (r SyncRole) String() string {
	if r == SyncBackup {
		return "backup"
	}
	return "master"
}

// SyncDaemon is the configuration of a connection sync daemon. When starting one, a zero MaxLen, Group, Port
// or TTL means the default.
type SyncDaemon struct {
	Role      SyncRole
	Interface string     // the interface for the multicast sync messages
	SyncID    uint8      // 0 at the backup accepts every master
	MaxLen    uint16     // of one message, bytes; by default what fits the interface's MTU
	Group     netip.Addr // multicast address, 224.0.0.81 by default
	Port      uint16     // UDP, 8848 by default
	TTL       uint8      // 1 by default
}

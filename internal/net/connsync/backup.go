package connsync

import (
	"errors"
	"os"
)

// A backup is the IPVS sync daemon that receives connections from masters.
type backup struct {
	table  Table
	syncID uint8 // 0 accepts every master
	stats  *Stats
	log    *rateLogger
}

// run receives messages until the socket is closed or its interface disappears. Table errors are
// only logged and counted, because the master soon resends all connections.
func (b *backup) run(conn *socket) error {
	buffer := make([]byte, maxPayload)
	for {
		n, _, err := conn.Receive(buffer)
		switch {
		case errors.Is(err, os.ErrDeadlineExceeded):
			if err := conn.Check(); err != nil {
				return err
			}
			_ = adopt(b.table, nil, b.stats, b.log)
		case err != nil:
			return err
		default:
			b.receive(buffer[:n])
		}
	}
}

// receive adopts the connections in a datagram. It drops the whole datagram if it is malformed or has another sync ID.
func (b *backup) receive(datagram []byte) {
	m, err := Parse(datagram)
	if err == nil && b.syncID != 0 && m.SyncID != b.syncID {
		b.stats.refused[ReasonSyncID].Add(1)
		return
	}

	if refusal := (*Refusal)(nil); errors.As(err, &refusal) {
		b.stats.refused[refusal.Reason].Add(1)
		b.log.warn("drop a datagram", err)
		return
	}

	b.stats.received.Add(1)
	b.stats.receivedConnections.Add(uint64(len(m.Connections)))
	b.stats.leftOut.Add(uint64(m.LeftOut))
	_ = adopt(b.table, m.Connections, b.stats, b.log)
}

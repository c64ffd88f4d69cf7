package connsync

import (
	"context"
	"time"

	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	// A master resends its whole table periodically, because a backup that started later has missed
	// connections and can't ask for them. Directors often start only moments apart, so the interval
	// begins at the minimum and doubles up to the maximum.
	maxFullSyncInterval = time.Minute
	minFullSyncInterval = time.Second
	// A burst fits into a socket's default receive buffer, and the receiver drains it during the pause.
	burstSize  = 32 // datagrams
	burstPause = 5 * time.Millisecond
)

// A sender sends datagrams to all peers.
type sender interface {
	Send([]byte) error
	Check() error // returns errInterfaceGone once the interface has disappeared
}

// A master is the IPVS sync daemon that sends the changes of its table to backups.
type master struct {
	table  Table
	conn   sender
	stats  *Stats
	log    *rateLogger
	packer packer // empty; each scan starts from a copy
	pacer  scanPacer
}

// run sends changes until ctx ends or the interface disappears. After a failed scan or send, it
// resends the whole table.
func (m *master) run(ctx context.Context) error {
	all := true
	since := time.Now()
	every := minFullSyncInterval
	for {
		if err := m.conn.Check(); err != nil {
			return err
		}

		send := m.sendChanges
		if all {
			send = m.sendTable
			since = time.Now()
		}

		done := send(ctx)
		all = !done || time.Since(since) >= every
		if all {
			every = min(2*every, maxFullSyncInterval)
		}

		pause := m.pacer.pause()
		if !done {
			pause = time.Second
		}
		if sleep.For(ctx, pause) != nil {
			return nil
		}
	}
}

// sendTable sends every connection, and between the pages the changes that are due. It reports
// whether it read and sent all.
func (m *master) sendTable(ctx context.Context) bool {
	for from, scanned := 0, time.Now(); ; {
		p := m.packer
		var err error
		from, err = m.table.Page(from, p.add)
		if ok := m.send(ctx, &p, err); !ok || from == 0 {
			return ok
		}

		if sleep.For(ctx, burstPause) != nil {
			return false
		}

		if time.Since(scanned) >= m.pacer.pause() {
			if !m.sendChanges(ctx) {
				return false
			}
			scanned = time.Now()
		}
	}
}

// sendChanges sends the changed connections. It reports whether it read and sent them all.
func (m *master) sendChanges(ctx context.Context) bool {
	p := m.packer
	var err error
	m.pacer.record(busyTime(func() { err = m.table.Changes(p.add) }))
	return m.send(ctx, &p, err)
}

// send sends what a read of the table has packed. err is the error of that read.
func (m *master) send(ctx context.Context, p *packer, err error) bool {
	if err != nil {
		m.stats.tableFails.Add(1)
		m.log.warn("read the connection table", err)
	}

	m.stats.leftOut.Add(uint64(p.leftOut))

	for i, message := range p.messages {
		if i > 0 && i%burstSize == 0 && sleep.For(ctx, burstPause) != nil {
			return false
		}

		if err := m.conn.Send(message); err != nil {
			m.stats.unsent.Add(uint64(len(p.messages) - i))
			m.log.warn("send connections", err)
			return false
		}

		m.stats.sent.Add(1)
		m.stats.sentConnections.Add(uint64(p.count(message)))
	}

	return err == nil
}

package mariadb

import (
	"context"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/net/gtid"
)

// inspectEvery is how often an agent reads the whole state of another server while nothing changes.
const inspectEvery = 30 * time.Second

// ping asks s for no more than its role, heartbeat and position. It reports whether s answers, and still has the role
// that refresh last read. In that case it updates the heartbeat and s.pinged. The other facts keep their age.
func (s *server) ping(ctx context.Context) (unchanged bool) {
	if !s.Usable() {
		return false
	}

	ctx, cancel := context.WithTimeout(ctx, session.AnswerTimeout)
	defer cancel()

	r, err := s.One(ctx, "SELECT epoch, alone, ms, @@read_only IN ('0', 'OFF') writable, "+s.dialect.positionColumns()+
		" FROM drover.state LEFT JOIN drover.heartbeat USING (id)")
	if err != nil {
		s.Err = err // the next probe reconnects, and does not wait for this session again
		return false
	}

	sameRole := r.Uint("epoch") == s.Record.Epoch &&
		topology.AloneMode(r.Uint("alone")) == s.Record.Alone &&
		(r["writable"] == "1") == s.Writable

	binlog, binlogErr := gtid.Parse(r["binlog"])
	slave, slaveErr := gtid.Parse(r["slave"])
	if !sameRole || binlogErr != nil || slaveErr != nil {
		return false
	}

	s.Record.Heartbeat = time.Duration(r.Uint("ms")) * time.Millisecond
	s.pinged = gtid.Farthest(binlog, slave)
	return true
}

func (mariaDB) positionColumns() string { return "@@gtid_binlog_pos binlog, @@gtid_slave_pos slave" }

// position returns the newest position that is known of s. It is only for display: unlike s.Applied, it may be newer
// than the other facts.
func (s *server) position() gtid.List {
	if s.pinged != nil {
		return s.pinged
	}
	return s.Applied
}

package mariadb

import (
	"context"
	"fmt"

	"github.com/drover-lvs/drover/internal/agent/giveway"
	"github.com/drover-lvs/drover/internal/agent/mariadb/compare"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// verifySessions are the sessions of one comparison.
type verifySessions struct {
	cluster *Cluster
	primary *server
	live    *compare.Live
	opened  servers
}

func (v *verifySessions) open(ctx context.Context, s *server) (*session.Session, error) {
	second := &server{State: topology.State{Member: s.Member}}
	if err := v.cluster.connect(ctx, second); err != nil {
		return nil, err
	}
	v.opened = append(v.opened, second)

	// Only the primary may log that a MEMORY table is empty after a restart.
	return second.Session, second.Exec(ctx, fmt.Sprint(compare.Settings, "; SET sql_log_bin=", s == v.primary))
}

// openReader returns a session whose queries give way to the site. A table without a key is read by one long query.
func (v *verifySessions) openReader(ctx context.Context, s *server) (compare.Session, error) {
	watcher, err := v.open(ctx, s)
	if err != nil {
		return nil, err
	}

	reader, err := v.open(ctx, s)
	if err != nil {
		return nil, err
	}

	id, err := reader.ConnectionID(ctx)
	return &guardedSession{Session: reader, id: id, guard: watcher.Guard(), live: v.live}, err
}

func (v *verifySessions) close() {
	v.opened.inParallel(func(s *server) { s.markDown(errNotConnected) })
}

type guardedSession struct {
	*session.Session
	id    uint64
	guard giveway.Guard
	live  *compare.Live
}

func (s *guardedSession) Query(ctx context.Context, query string, args ...any) (rows []sqlconn.Row, err error) {
	err = s.guard.Read(ctx, s.id, s.live.Current, func() (err error) {
		rows, err = s.Session.Query(ctx, query, args...)
		return err
	})
	return rows, err
}

package clone

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A server logs the rows of an XA transaction at XA PREPARE, but no snapshot shows them before XA
// COMMIT. A copy from in between would never get them.
var errPrepared = errors.New("has a prepared XA transaction, which a copy would miss: see XA RECOVER, and try again when it has ended")

// xaLimit is how long a clone waits for a moment without prepared transactions.
const xaLimit = 10 * time.Second

// awaitXA repeats job while it returns errPrepared.
func awaitXA(ctx context.Context, job func() error) (err error) {
	_ = session.Poll(ctx, xaLimit, func() (bool, error) { // err has the reason
		err = job()
		return !errors.Is(err, errPrepared), nil
	})
	return err
}

// prepared returns the IDs of the prepared XA transactions, as SQL.
func (s *Server) prepared(ctx context.Context) (ids []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, session.StatementTimeout)
	defer cancel()

	err = s.Each(ctx, func(r sqlconn.Row) {
		n := min(int(r.Uint("gtrid_length")), len(r["data"]))
		ids = append(ids, fmt.Sprintf("x'%x', x'%x', %d", r["data"][:n], r["data"][n:], r.Uint("formatID")))
	}, "XA RECOVER")

	return ids, err
}

// CheckXA returns an error if the server has a prepared XA transaction.
func (s *Server) CheckXA(ctx context.Context) error {
	ids, err := s.prepared(ctx)
	if len(ids) > 0 {
		return fmt.Errorf("%s %w", s.ServerName, errPrepared)
	}
	return err
}

// watchXA runs job, and reports whether a transaction may have been in the prepared state meanwhile.
func (s *Server) watchXA(ctx context.Context, job func() error) (bool, error) {
	const counters = "SHOW GLOBAL STATUS WHERE variable_name IN ('Com_xa_commit', 'Com_xa_rollback')"

	endedBefore, countErr := s.Variables(ctx, counters)
	preparedBefore, listErr := s.prepared(ctx)
	jobErr := job()
	if err := errors.Join(countErr, listErr, jobErr); err != nil {
		return false, err
	}

	// The counters are read first and last. So they show a transaction that came and went between the two lists.
	preparedAfter, listErr := s.prepared(ctx)
	endedAfter, countErr := s.Variables(ctx, counters)

	anyPrepared := len(preparedBefore)+len(preparedAfter) > 0
	anyEnded := !maps.Equal(endedBefore, endedAfter)
	return anyPrepared || anyEnded, errors.Join(listErr, countErr)
}

// rollBackPrepared frees the tables of a server whose data is about to be replaced. Such a
// transaction outlives its session.
func (s *Server) rollBackPrepared(ctx context.Context) error {
	const errRolledBack = 1402 // MariaDB's answer if the transaction has changed nothing
	ids, err := s.prepared(ctx)
	for _, id := range ids {
		err := s.Do(ctx, "roll back the XA transaction "+id, "XA ROLLBACK "+id)
		if err != nil && !sqlconn.IsError(err, errRolledBack) {
			return err
		}
	}

	return err
}

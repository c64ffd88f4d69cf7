package report

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/agent/filesync"
	"github.com/drover-lvs/drover/internal/agent/mariadb"
	"github.com/drover-lvs/drover/internal/agent/order"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/net/trust"
)

// machine collects the settings and status of file sync, MariaDB and backups, which the agent needs to check and run a
// director's orders (switchovers and restores).
func (p *part) machine(s daemon.Snapshot) *order.Machine {
	p.mu.Lock()
	m := &order.Machine{Allowed: p.settings.allowed}
	p.mu.Unlock()

	for _, part := range s.Parts {
		switch status := part.Status.(type) {
		case wire.FilesStatus:
			m.Files = status
		case wire.DatabaseStatus:
			m.Database = status
		case wire.BackupState:
			m.Backups = status
		}

		switch settings := p.host.Settings(part.Name).(type) {
		case mariadb.Config:
			m.MariaDB = &settings
		case backup.Config:
			m.Backup = &settings
		}
	}

	return m
}

// machineFor returns the settings and status needed to check and run the order in q. They include
// the database servers that other directors would send no writes to. The director that sent a
// switchover is skipped, because it has just checked its own pools.
func (p *part) machineFor(q wire.Request) *order.Machine {
	m := p.machine(p.host.Snapshot())
	m.Unused = p.drain.status().unused(strings.TrimPrefix(q.Caller.Via, viaDirector))
	if q.Failover != nil {
		m.Unused = p.LastUnused()
	}
	if q.Deletions != nil {
		m.Trees, _ = p.host.Part(filesync.Kind().Name).(order.Trees)
	}

	return m
}

// viaDirector is the prefix of Caller.Via in an order that a director has passed on. The director's address follows it.
const viaDirector = "director "

// takeOrders registers the HTTP routes on which a director checks and starts a switchover or restore. A started order
// outlives its HTTP request, and is cancelled when the given context (life) ends.
func (p *part) takeOrders(life context.Context, mux *http.ServeMux) {
	mux.Handle("POST "+wire.PreflightPath, orderHandler(p.preflight))
	mux.Handle("POST "+wire.OrderPath, orderHandler(func(_ context.Context, q wire.Request) (wire.Reply, error) {
		record, err := p.orders.Start(life, q, p.machineFor(q))
		return wire.Reply{Record: record}, err
	}))
}

// mostPreflights is how many preflights (checks before a switchover or restore) may run at once. It bounds the database
// sessions and SSH connections that open console pages can cause.
const mostPreflights = 4

func (p *part) preflight(ctx context.Context, q wire.Request) (wire.Reply, error) {
	m := p.machineFor(q)
	if err := m.Admit(q); err != nil {
		return wire.Reply{}, err
	}
	defer p.preflights.Add(-1)

	if p.preflights.Add(1) > mostPreflights {
		return wire.Reply{}, errors.New("too many preflights are running: try again in a moment")
	}

	ctx, cancel := context.WithTimeout(ctx, wire.PreflightTimeout)
	defer cancel()

	plan, err := m.Preflight(ctx, q.Order)
	if err != nil && ctx.Err() != nil {
		err = fmt.Errorf("the preflight took more than %v: try again, or run the command on that machine",
			wire.PreflightTimeout)
	}

	return wire.Reply{Plan: plan}, err
}

func orderHandler(do func(context.Context, wire.Request) (wire.Reply, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var q wire.Request
		if err := control.Read(w, r, &q); err != nil {
			control.Answer(w, http.StatusOK, wire.Reply{Refusal: fmt.Sprintf("the agent does not understand this order (%.200s): upgrade it", err)})
			return
		}

		director, _, _ := net.SplitHostPort(r.RemoteAddr)
		q.Caller.Via = viaDirector + director
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(wire.PreflightTimeout + trust.Timeout)) // fails only if the director has left

		reply, err := do(r.Context(), q)
		if err != nil {
			reply = wire.Reply{Refusal: err.Error()}
		}

		control.Answer(w, http.StatusOK, reply)
	}
}

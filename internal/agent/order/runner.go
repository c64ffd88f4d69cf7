package order

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// A Worker decides whether an order (a switchover or a restore) is allowed, and carries it out. *Machine implements it.
type Worker interface {
	Admit(wire.Request) error
	Do(context.Context, wire.Order, *progress.Meter) (wire.Result, error)
}

// A Runner runs an agent's orders: one at a time, and each at most once.
type Runner struct {
	host  daemon.Host
	file  string
	meter progress.Meter

	mu      sync.Mutex // protects what follows, and the file
	loaded  bool
	records []wire.Record // newest first; only the first can be running
	ended   chan struct{} // nil unless an order runs
}

// NewRunner returns a Runner that records the orders it accepts in orders.json, in the agent's state folder.
func NewRunner(host daemon.Host) *Runner {
	return &Runner{host: host, file: filepath.Join(host.State, "orders.json")}
}

// Start begins an order and returns at once; the order runs until it is done or ctx ends. If the
// same order with the same ID was accepted before, Start only returns its progress or outcome.
func (r *Runner) Start(ctx context.Context, q wire.Request, w Worker) (wire.Record, error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	err := cmp.Or(q.Validate(), r.load())
	i := slices.IndexFunc(r.records, func(old wire.Record) bool { return old.ID == q.ID })
	if err == nil && i >= 0 {
		if r.records[i].String() == q.String() {
			return r.records[i], nil
		}
		err = fmt.Errorf("another order had the ID %s: choose a new one", q.ID)
	}

	if err == nil {
		err = r.accept(ctx, q, w)
	}

	r.audit(q, err)
	if err != nil {
		return wire.Record{}, err
	}

	r.ended = make(chan struct{})
	r.meter.Begin("", 0, "")
	go func() { r.finish(r.do(ctx, q.Order, w)) }()

	return r.records[0], nil
}

// accept checks that the order may start, and records it in orders.json before it runs, so not even
// a crash makes it run twice.
func (r *Runner) accept(ctx context.Context, q wire.Request, w Worker) error {
	switch err := w.Admit(q); {
	case err != nil:
		return err
	case ctx.Err() != nil:
		return errors.New("the agent is stopping: try again when it is back")
	case r.ended != nil:
		return fmt.Errorf("%s's order to %s is still running: wait until it ends",
			r.records[0].User, r.records[0].Order)
	}

	records := []wire.Record{{ID: q.ID, Order: q.Order, User: short(q.Caller.Name), State: wire.Running, Started: time.Now()}}
	records = append(records, r.records[:min(len(r.records), mostKept-1)]...)
	if err := writeLedger(r.file, records); err != nil {
		return fmt.Errorf("can't record the order (%w): run the command on that machine instead", err)
	}

	r.records = records
	return nil
}

func (r *Runner) audit(q wire.Request, refusal error) {
	c := control.Change{Caller: q.Caller, Operation: "order", What: "sent an invalid order"}
	if q.Validate() == nil {
		c.Operation = string(q.Kind())
		c.What = "told this agent to " + q.String()
		c.Request, _ = json.Marshal(map[string]string{"id": q.ID}) // strings can't fail
	}

	if refusal != nil {
		c.Error = refusal.Error()
	}

	r.host.Audit(c)
}

func (r *Runner) do(ctx context.Context, o wire.Order, w Worker) (result wire.Result, err error) {
	defer func() {
		if fault := recover(); fault != nil { // it must not take the agent's parts with it
			r.host.Log.Error("an order panicked", "panic", fault, "stack", string(debug.Stack()))
			err = fmt.Errorf("it panicked: %v", fault)
		}
	}()

	result, err = w.Do(ctx, o, &r.meter)
	if err != nil && ctx.Err() != nil {
		err = fmt.Errorf("the agent was stopped: %w", err)
	}

	return result, err
}

func (r *Runner) finish(result wire.Result, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.conclude(result, err)
	close(r.ended)
	r.ended = nil
}

func (r *Runner) conclude(result wire.Result, err error) {
	last := &r.records[0]
	last.State = wire.Done
	last.Ended = time.Now()
	last.Result = result

	what := fmt.Sprintf("%s's order to %s", last.User, last.Order)
	e := daemon.Event{State: "DONE", Message: what + " is done"}
	if err != nil {
		last.State = wire.Failed
		last.Error = short(err.Error())
		e = daemon.Event{State: "FAILED", Level: slog.LevelError, Message: what + " failed: " + err.Error()}
	}

	r.host.Emit(e)
	if err := writeLedger(r.file, r.records); err != nil {
		r.host.Log.Error("can't record the end of an order: after a restart it will show as failed", "error", err)
	}
}

// load reads the file of accepted orders (the ledger), unless it is already loaded. An order that
// was running when the agent died is marked as failed and never resumed, because the site may have
// changed since.
func (r *Runner) load() (err error) {
	if r.loaded {
		return nil
	}

	r.records, err = readLedger(r.file)
	r.loaded = err == nil

	if len(r.records) > 0 && r.records[0].State == wire.Running {
		advice := "the data is either restored or as it was, so look at it before you try again"
		if o := r.records[0].Switchover; o != nil {
			advice = fmt.Sprintf(`run "drover mariadb switchover --to %s" on a database server to finish`, o.To)
		} else if r.records[0].Failover != nil {
			advice = `run "drover mariadb failover" on a database server to finish`
		}

		r.conclude(wire.Result{}, errors.New("the agent died meanwhile: "+advice))
	}

	return err
}

// Records returns the last orders, newest first.
func (r *Runner) Records() []wire.Record {
	r.mu.Lock()
	defer r.mu.Unlock()

	_ = r.load() // Start reports it

	list := slices.Clone(r.records[:min(len(r.records), wire.MaxRecords)])
	if r.ended != nil {
		list[0].Progress = r.meter.Report()
	}

	return list
}

// Wait returns when the running order, if any, has ended.
func (r *Runner) Wait() {
	r.mu.Lock()
	ended := r.ended
	r.mu.Unlock()
	if ended != nil {
		<-ended
	}
}

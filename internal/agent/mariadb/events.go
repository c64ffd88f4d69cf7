package mariadb

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// The values of mysql.event's column status.
const (
	eventEnabled  = "ENABLED"
	eventDisabled = "DISABLED"
	eventParked   = "SLAVESIDE_DISABLED"
)

// A schedule says whether the primary's event scheduler is on, and which events are enabled. It is
// stored in the replicated table drover.notes, because a replica sets every event that it receives
// to SLAVESIDE_DISABLED ("parked"). While a primary is writable, Drover copies its state to the
// schedule. When a primary becomes writable, Drover applies the schedule to it.
type schedule struct {
	On       bool     `json:"on"`
	Enabled  []string `json:"enabled,omitempty"`
	Disabled []string `json:"disabled,omitempty"`
}

// events are a server's scheduler and its rows of mysql.event.
type events struct {
	scheduler string // ON, OFF or DISABLED
	rows      []sqlconn.Row
}

func (s *server) readEvents(ctx context.Context) (e events, err error) {
	r, err := s.One(ctx, "SELECT @@event_scheduler scheduler")
	e.scheduler = r["scheduler"]
	if err == nil {
		err = s.Each(ctx, func(r sqlconn.Row) { e.rows = append(e.rows, r) }, s.dialect.listEvents())
	}
	if err != nil {
		return e, fmt.Errorf("%s: list its events: %w", s.Name, err)
	}

	return e, nil
}

func (mariaDB) listEvents() string {
	return `SELECT db, name, status, definer, UNIX_TIMESTAMP(modified) modified,
		character_set_client, collation_connection, db_collation FROM mysql.event ORDER BY db, name`
}

func eventName(e sqlconn.Row) string { return sqlconn.QuoteName(e["db"], e["name"]) }

func (e events) named(status string) (names []string) {
	for _, r := range e.rows {
		if r["status"] == status {
			names = append(names, eventName(r))
		}
	}
	return names
}

func (s *server) schedule() (last schedule) {
	s.Record.Notes.Get(topology.EventsNote, &last)
	return last
}

// nextSchedule returns the state of the event scheduler and its events (e) in the form that the
// writable primary s stores in drover.notes. It also reports whether that differs from what is
// stored.
func (s *server) nextSchedule(e events) (next schedule, changed bool) {
	last := s.schedule()
	next = schedule{
		On:       e.scheduler == "ON" || e.scheduler == "DISABLED" && last.On,
		Enabled:  e.named(eventEnabled),
		Disabled: e.named(eventDisabled),
	}

	return next, topology.EncodeNote(next) != topology.EncodeNote(last)
}

// noteEvents stores the state of the primary p's event scheduler and events in drover.notes, if it
// has changed. p must be locked, and must have been writable until this call.
func (c *Cluster) noteEvents(ctx context.Context, p *server) error {
	e, err := p.readEvents(ctx)
	if err != nil {
		return err
	}

	if next, changed := p.nextSchedule(e); changed {
		return c.writeNote(ctx, p, topology.EventsNote, next)
	}

	return nil
}

// setEvent changes an event's status on this server only. ALTER EVENT would also replace the event's definer and
// character set with the session's, so setEvent preserves them.
func (s *server) setEvent(ctx context.Context, e sqlconn.Row, status string) error {
	clause := map[string]string{
		eventEnabled:  "ENABLE",
		eventDisabled: "DISABLE",
		eventParked:   "DISABLE ON SLAVE",
	}[status]

	at := max(0, strings.LastIndexByte(e["definer"], '@'))
	definer := sqlconn.QuoteName(e["definer"][:at])
	if host := strings.TrimPrefix(e["definer"][at:], "@"); host != "" { // a role has none
		definer += "@" + sqlconn.QuoteName(host)
	}

	return s.dialect.alterEvent(context.WithoutCancel(ctx), s, e,
		"ALTER DEFINER="+definer+" EVENT "+eventName(e)+" "+s.Spell(clause))
}

func (mariaDB) alterEvent(ctx context.Context, s *server, e sqlconn.Row, statement string) error {
	step := "change the event " + eventName(e)
	if err := s.Do(ctx, step, statement); err != nil {
		return err
	}
	return s.Do(ctx, step, `UPDATE mysql.event SET modified=FROM_UNIXTIME(?), character_set_client=?, collation_connection=?, db_collation=?
		WHERE db=? AND name=?`, e.Uint("modified"), e["character_set_client"], e["collation_connection"], e["db_collation"], e["db"], e["name"])
}

// parkEvents sets the enabled events of a server that is not the primary to SLAVESIDE_DISABLED. read_only does not stop
// events that root has defined.
func (s *server) parkEvents(ctx context.Context) error {
	e, err := s.readEvents(ctx)
	for _, r := range e.rows {
		if r["status"] == eventEnabled {
			err = errors.Join(err, s.setEvent(ctx, r, eventParked))
		}
	}

	return err
}

// adoptEvents sets the SLAVESIDE_DISABLED events of s to the status that the last primary stored in
// drover.notes, before s becomes writable. It turns the scheduler off to change an event, and
// reports whether the caller must start the scheduler. An event that can't be changed stays as it
// is, and drover mariadb status reports it.
func (s *server) adoptEvents(ctx context.Context) (start bool) {
	want := s.schedule()
	e, err := s.readEvents(ctx)
	if err != nil || e.scheduler == "DISABLED" {
		return false
	}

	for _, r := range e.rows {
		status := eventEnabled
		if slices.Contains(want.Disabled, eventName(r)) {
			status = eventDisabled
		} else if !slices.Contains(want.Enabled, eventName(r)) {
			continue
		}

		if r["status"] != eventParked {
			continue
		}
		if e.scheduler == "ON" && s.Exec(ctx, "SET GLOBAL event_scheduler=OFF") == nil {
			e.scheduler = "OFF"
		}

		_ = s.setEvent(ctx, r, status)
	}

	return want.On && e.scheduler != "ON"
}

// stopEvents stops the event scheduler of a primary p that has just become read-only, and waits for
// running events. If p was writable before (wasOpen), it first stores the state of the scheduler
// and its events in drover.notes.
func (c *Cluster) stopEvents(ctx context.Context, p *server, wasOpen bool) error {
	if wasOpen {
		if err := c.noteEvents(ctx, p); err != nil {
			return err
		}
	}

	r, err := p.One(ctx, "SELECT @@event_scheduler scheduler")
	if err == nil && r["scheduler"] == "ON" {
		err = p.Do(ctx, "stop the event scheduler", "SET GLOBAL event_scheduler=OFF")
	}
	if err != nil {
		return err
	}

	return p.awaitEvents(ctx, commitLimit)
}

var errEventRuns = errors.New("an event is still running (see SHOW PROCESSLIST)")

// awaitEvents waits until s runs no event.
func (s *server) awaitEvents(ctx context.Context, limit time.Duration) error {
	err := session.Poll(ctx, limit, func() (bool, error) {
		r, err := s.One(ctx, `SELECT COUNT(*) n FROM information_schema.processlist WHERE user='event_scheduler' AND command<>'Daemon'
			OR command='Connect' AND db IS NOT NULL AND user<>'system user' AND host NOT RLIKE ':[0-9]+$'`)
		return r["n"] == "0", err
	})
	if errors.Is(err, session.ErrTooSlow) {
		return errEventRuns
	}

	return err
}

func (e events) problems(p *server) []Problem {
	switch parked := e.named(eventParked); {
	case e.scheduler == "DISABLED" && p.schedule().On:
		return problem(p.Name, "EVENTS", "remove event_scheduler=DISABLED from its settings, and restart it",
			"can't run events, as the last primary did")
	case e.scheduler == "ON" && len(parked) > 0:
		return problem(p.Name, "EVENTS", "for each, run there: ALTER DEFINER=... EVENT ... ENABLE (or DISABLE)",
			"does not run events that it got as a replica: %s", strings.Join(parked[:min(len(parked), 5)], ", "))
	}

	return nil
}

const schedulerOption = "\n# Events run on the primary only. Drover starts the scheduler there.\nevent_scheduler = OFF\n"

// guardScheduler adds event_scheduler=OFF to the local settings file if the site uses the scheduler, and removes the
// line otherwise. Without it, a restarted old primary would run its events before Drover can stop them.
func (c *Cluster) guardScheduler(used bool) error {
	old, err := os.ReadFile(c.config.SettingsFile)
	if err != nil || strings.Contains(string(old), schedulerOption) == used {
		return err
	}

	text := strings.Replace(string(old), schedulerOption, "", 1)
	if used {
		text += schedulerOption
	}

	return writeText(c.config.SettingsFile, 0o644, text)
}

// schedulerGuarded reports whether Drover's settings file needs no change: it must have event_scheduler=OFF exactly
// if the site uses the event scheduler (used). A file that can't be read needs none.
func (c *Cluster) schedulerGuarded(used bool) bool {
	text, err := os.ReadFile(c.config.SettingsFile)
	return err != nil || strings.Contains(string(text), schedulerOption) == used // without the file, there is nothing to add to
}

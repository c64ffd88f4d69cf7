package mariadb

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// The values of the column status in mysql.event. A replica sets every event that it receives to SLAVESIDE_DISABLED
// ("parked"), whether or not it is enabled on the primary.
const (
	eventEnabled  = "ENABLED"
	eventDisabled = "DISABLED"
	eventParked   = "SIDE_DISABLED" // the end of the value, which is REPLICA_SIDE_DISABLED in MySQL 8.4
)

var parkedClause = lazy.Compile(` PRESERVE DISABLE ON (SLAVE|REPLICA) `)

// A schedule lists the primary's enabled and disabled events, as `drover mariadb` stores them in
// the table drover.notes.
type schedule struct {
	Enabled  []string `json:"enabled"`
	Disabled []string `json:"disabled"`
}

func (c *Conn) schedule(ctx context.Context) (s schedule, err error) {
	// Only a site that `drover mariadb` manages has the table, so an error from the server is expected.
	r, err := c.row(ctx, "SELECT value FROM drover.notes WHERE name='events'")
	if err != nil && !sqlconn.IsServerError(err) {
		return s, err
	}

	// A missing or damaged note lists no events.
	_ = json.Unmarshal([]byte(r["value"]), &s)
	return s, nil
}

// eventStatus returns the status of a database's events by name.
func (c *Conn) eventStatus(ctx context.Context, database string) (map[string]string, error) {
	rows, err := c.rows(ctx, "SELECT event_name name, status FROM information_schema.events"+
		" WHERE BINARY event_schema="+sqlconn.QuoteString(database))

	all := map[string]string{}
	for _, r := range rows {
		all[r["name"]] = r["status"]
	}

	return all, err
}

// unparkEvents restores the status that the events in a replica's backup had on the primary. It reads that status from
// the backup's table drover.notes. An event that is not listed there keeps its status on the live server.
func (l *Load) unparkEvents(ctx context.Context, from, live *Conn) error {
	if !slices.ContainsFunc(l.objects, func(o object) bool { return o.kind == kindEvent }) {
		return nil
	}

	backupStatus, err := from.eventStatus(ctx, l.Database)
	if err != nil {
		return err
	}

	liveStatus, err := live.eventStatus(ctx, l.Database)
	if err != nil {
		return err
	}

	noted, err := from.schedule(ctx)
	if err != nil {
		return err
	}

	for i, o := range l.objects {
		if o.kind != kindEvent || !strings.HasSuffix(backupStatus[o.name], eventParked) {
			continue
		}

		name := sqlconn.QuoteName(l.Database, o.name)

		var clause string
		switch {
		case slices.Contains(noted.Enabled, name):
			clause = "ENABLE"
		case slices.Contains(noted.Disabled, name), liveStatus[o.name] == eventDisabled:
			clause = "DISABLE"
		case liveStatus[o.name] == eventEnabled:
			clause = "ENABLE"
		default:
			clause = "ENABLE"
			l.Guessed = append(l.Guessed, o.name)
		}

		text := string(o.create.Text)
		text = strings.Replace(text, parkedClause.FindString(text), " PRESERVE "+clause+" ", 1)
		l.objects[i].create.Text = archive.Text(text)
	}

	return nil
}

package mariadb

import (
	"context"
	"encoding/hex"
	"fmt"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

func (mySQL) listEvents() string {
	return `SELECT event_schema db, event_name name, IF(status LIKE '%SIDE_DISABLED', '` + eventParked + `', status) status, definer definer,
		UNIX_TIMESTAMP(last_altered) modified, character_set_client character_set_client, collation_connection collation_connection,
		sql_mode sql_mode FROM information_schema.events ORDER BY 1, 2`
}

// alterEvent gives the session the event's own settings, because MySQL's table of events can't be updated afterwards.
func (m mySQL) alterEvent(ctx context.Context, s *server, e sqlconn.Row, statement string) error {
	step := "change the event " + eventName(e)
	r, err := s.One(ctx, "SELECT HEX(CONVERT(? USING "+sqlconn.QuoteName(e["character_set_client"])+")) text", statement)
	if err != nil {
		return fmt.Errorf("%s: %s: %w", s.Name, step, err)
	}

	text, err := hex.DecodeString(r["text"])
	if err != nil {
		return err
	}

	return m.override(ctx, s, func() error {
		err := s.Do(ctx, step, "SET character_set_client=?, collation_connection=?, sql_mode=?, timestamp=?",
			e["character_set_client"], e["collation_connection"], e["sql_mode"], e.Uint("modified"))
		if err == nil {
			err = s.Do(ctx, step, string(text))
		}

		if reset := s.Do(ctx, step, "SET NAMES utf8mb4, sql_mode='', timestamp=DEFAULT"); reset != nil {
			s.Close() // nothing else may run with those settings
			return reset
		}

		return err
	})
}

func (m mySQL) parkLoadedEvents(ctx context.Context, s *server) error { return s.parkEvents(ctx) }

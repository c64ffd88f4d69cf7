package backup

import (
	"testing"

	"github.com/drover-lvs/drover/test/tier"
)

// TestRestoreKeepsThePrimary: the database drover says who is the primary. Yesterday's would take the writer VIP away.
func TestRestoreKeepsThePrimary(t *testing.T) {
	t.Parallel()

	s := newShop(t)
	s.sql("CREATE DATABASE drover; CREATE TABLE drover.state SELECT 'db1' AS name")
	s.run("full")
	s.sql("UPDATE drover.state SET name='db2'")
	s.drover("restore", "--mariadb")
	same(t, "the primary", "db2", s.sql("SELECT name FROM drover.state"))
}

// TestSlowEventsFromAReplica: a replica has all events as SLAVESIDE_DISABLED. One that was disabled
// must not begin to run.
func TestSlowEventsFromAReplica(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newShop(t)
	replica := s.replica()

	for name, status := range map[string]string{"noted_on": "ENABLE", "noted_off": "DISABLE", "live_on": "ENABLE", "live_off": "DISABLE", "gone": "ENABLE"} {
		s.sql("CREATE EVENT shop." + name + " ON SCHEDULE EVERY 1 DAY STARTS NOW()+INTERVAL 1 DAY " + status + " DO DELETE FROM shop.orders")
	}

	s.sql("CREATE DATABASE drover; CREATE TABLE drover.notes SELECT 'events' AS name, " +
		"JSON_OBJECT('enabled', JSON_ARRAY('`shop`.`noted_on`'), 'disabled', JSON_ARRAY('`shop`.`noted_off`')) AS value")
	replica.catchUp(s)
	replica.run("full")
	s.sql("USE shop; DROP EVENT gone; DROP EVENT noted_off; ALTER EVENT noted_on DISABLE")

	output := s.drover("restore", "--database=shop")
	same(t, "the disabled events", "live_off\nnoted_off", s.sql("SELECT event_name FROM information_schema.events WHERE status='DISABLED' ORDER BY 1"))
	same(t, "the enabled events", "gone\nlive_on\nnoted_on", s.sql("SELECT event_name FROM information_schema.events WHERE status='ENABLED' ORDER BY 1"))
	says(t, output, `event "shop.gone" is enabled`)
}

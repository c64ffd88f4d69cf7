package mariadb_test

import (
	"strings"
	"testing"
)

const describeEvents = `SELECT event_name, definer, sql_mode, time_zone, character_set_client, collation_connection, event_definition, last_altered
	FROM information_schema.events ORDER BY 1`

// runsEvents waits for two more ticks from the node, and checks that no other has an event enabled.
func (n *node) runsEvents(enabled string, others ...*node) {
	n.t.Helper()

	const ticks = "SELECT COUNT(*) FROM shop.ticks WHERE server=@@server_id"
	for range 2 {
		before := n.sql(ticks)
		n.await("a tick on "+n.name, func() bool { return n.sql(ticks) != before })
	}

	const query = "SELECT event_name FROM information_schema.events WHERE status='ENABLED' ORDER BY 1"
	if got := strings.ReplaceAll(n.sql(query), "\n", " "); got != enabled {
		n.t.Fatalf("%s runs %q, want %q", n.name, got, enabled)
	}

	for _, other := range others {
		if got := other.sql(query); got != "" {
			n.t.Fatalf("the replica %s runs %q", other.name, got)
		}
	}
}

func TestSlowEvents(t *testing.T) {
	s := slowSite(t, 2)
	db1, db2 := s.nodes[0], s.nodes[1]

	for _, n := range s.nodes {
		n.write("conf.d/50-server.cnf", "[mysqld]\nevent_scheduler=ON\n")
	}

	db1.sql(`SET GLOBAL event_scheduler=ON; CREATE TABLE shop.ticks (id SERIAL, server INT UNSIGNED);
		CREATE EVENT shop.tick ON SCHEDULE EVERY 1 SECOND DO INSERT INTO shop.ticks (server) VALUES (@@server_id);
		CREATE EVENT shop.off ON SCHEDULE EVERY 1 SECOND DISABLE DO DELETE FROM shop.ticks;
		SET NAMES latin1, sql_mode=ANSI_QUOTES, time_zone='+08:00';
		CREATE DEFINER=shop EVENT shop."why?" ON SCHEDULE EVERY 1 DAY DO DELETE FROM "orders" WHERE 'é'=''`)

	want := db1.sql(describeEvents)

	t.Log("a switchover moves the events as they are, and the scheduler")
	db1.ok("switchover")
	db2.runsEvents("tick why?", db1)
	if got := db2.sql(describeEvents); got != want {
		t.Errorf("the events are\n%s\nwant\n%s", got, want)
	}

	s.healthy()

	t.Log("an event that goes on running stops a switchover")
	db2.sql("CREATE EVENT shop.long ON SCHEDULE AT NOW() DO DO SLEEP(600)")
	const sleeper = "SELECT id FROM information_schema.processlist WHERE state='User sleep'"
	s.await("the long event", func() bool { return db2.sql(sleeper) != "" })
	db2.refuses("an event is still running", "switchover", "--wait", "3s")
	db2.sql("KILL QUERY " + db2.sql(sleeper))
	db2.runsEvents("tick why?", db1)

	t.Log("a restarted primary runs none before it is open")
	db2.sql("CREATE EVENT shop.later ON SCHEDULE EVERY 1 DAY DO DO 1; ALTER EVENT shop.`why?` DISABLE")
	db1.awaitNote("later", true)
	db1.awaitNote("`shop`.`off`\",\"`shop`.`why?`", true)
	s.await("the setting", func() bool { return strings.Contains(db2.read("conf.d/90-drover.cnf"), "event_scheduler = OFF") })
	db2.start()
	db2.runsEvents("later tick", db1)
	s.healthy()

	t.Log("a failover moves them, and the old primary comes back without running any")
	db2.kill()
	db1.failover()
	db1.runsEvents("later tick")
	db2.stopAgent()
	db2.start()
	if got := db2.sql("SELECT @@event_scheduler"); got != "OFF" {
		t.Fatalf("the old primary's scheduler is %s", got)
	}

	db2.ok("rejoin")
	db2.startAgent()
	db1.runsEvents("later tick", db2)
	s.healthy()

	t.Log("what the first release left behind is repaired or reported")
	db2.force("SET sql_log_bin=0; ALTER EVENT shop.later ENABLE")
	db2.awaitAlarm("no longer runs events")
	db1.sql("ALTER EVENT shop.later DISABLE ON SLAVE")
	db1.reports("EVENTS")
}

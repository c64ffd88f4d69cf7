package mariadb_test

import (
	"os"
	"regexp"
	"testing"
)

func TestSlowCloneIsUndone(t *testing.T) {
	slow(t)
	s := newSite(t, options{servers: 2})
	db1, db2 := s.nodes[0], s.nodes[1]
	db1.insertOrders(1, 3)
	db1.ok("verify")
	db2.unlogged("CREATE TABLE shop.own SELECT 7 n")
	const state = "SELECT n, (SELECT COUNT(*) FROM shop.orders), @@global.max_allowed_packet, @@log_bin_trust_function_creators FROM shop.own"
	before := db2.sql(state)
	undone := func() {
		t.Helper()
		s.healthy()
		db2.wantSQL(state, before)
		if _, err := os.Stat(db2.path("rescued/db2-clone.json")); err == nil {
			t.Fatal("the journal is still there")
		}
	}

	t.Log("a copy that differs")
	db2.interruptAt(regexp.MustCompile("FLUSH LOCAL PRIVILEGES"), 1, func(func()) {
		db2.sql("SET sql_log_bin=0; DELETE FROM shop.orders WHERE id=2")
	}, "rejoin", "--clone")
	undone()

	t.Log("the agent undoes a load that was killed")
	loading := regexp.MustCompile("CREATE TABLE .orders")
	db2.interruptAt(loading, 1, func(kill func()) { kill() }, "rejoin", "--clone")
	db2.awaitAlarm("db2 has its old data again")
	undone()

	t.Log("so does the next command, if it can't finish the clone")
	db2.stopAgent()
	db2.interruptAt(loading, 1, func(kill func()) { kill() }, "rejoin", "--clone")
	db1.sql("XA START x'ff27', 'b', 3; INSERT INTO shop.orders VALUES (4); XA END x'ff27', 'b', 3; XA PREPARE x'ff27', 'b', 3")
	db2.refuses("db1 has a prepared XA transaction", "rejoin")
	undone()

	t.Log("a prepared transaction that only the replica still has is not in the way")
	db2.sql("STOP SLAVE SQL_THREAD")
	db1.sql("XA COMMIT x'ff27', 'b', 3")
	db2.ok("rejoin", "--clone")
	db2.wantSQL("SELECT COUNT(*) FROM shop.orders", "4")
	db2.wantSQL("XA RECOVER", "")
}

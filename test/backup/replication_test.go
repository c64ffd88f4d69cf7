package backup

import "testing"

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

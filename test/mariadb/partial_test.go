package mariadb_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowPartialTransaction kills a primary that has sent only the start of a transaction.
func TestSlowPartialTransaction(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	t.Run("idle replicas", func(t *testing.T) { cutTransaction(t, false) })
	t.Run("a replica lags", func(t *testing.T) { cutTransaction(t, true) })
}

func cutTransaction(t *testing.T, lagging bool) {
	s := newSite(t, options{servers: 3})
	old := s.healthy()
	old.sql("CREATE TABLE shop.pictures (id INT PRIMARY KEY, data LONGBLOB)")
	old.insertOrders(1, 3)

	for _, n := range s.except(old) {
		n.awaitSQL(countOrders, "3")
		n.in(n.host, "nft", fmt.Sprintf(
			"table ip cut { chain c { type filter hook input priority 0; ip saddr %v tcp sport 3307 quota over 1500 kbytes drop; }; }", old.addr))
	}

	current := s.except(old)
	release := func() {}
	if lagging {
		old.sql("CREATE TABLE shop.late (a INT)")
		s.awaitReplicas()
		release = current[1].hold("LOCK TABLES shop.late READ")
		current = current[:1]
		old.stopAgent() // no heartbeat comes between the two transactions
		old.sql("DROP TABLE shop.late")
	}

	ended := make(chan error, 1)
	go func() {
		_, err := old.root.Exec("INSERT INTO shop.pictures SELECT id, REPEAT('x', IF(id=3, 2000000, 20000)) FROM shop.orders")
		ended <- err
	}()

	for _, n := range current {
		n.awaitSQL("SET TRANSACTION ISOLATION LEVEL READ UNCOMMITTED; SELECT COUNT(*) FROM shop.pictures", "2")
	}

	old.kill()
	if <-ended == nil {
		t.Fatal("the transaction was acknowledged")
	}

	time.AfterFunc(5*time.Second, release)
	current[0].failover().insertOrders(4, 4)
	for _, n := range s.except(old) {
		n.awaitSQL(countOrders, "4")
		n.wantSQL("SELECT COUNT(*) FROM shop.pictures", "0")
	}
}

package files

import (
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/tier"
)

func TestSlowOriginMovesByItself(t *testing.T) {
	tier.Slow(t)

	c, rs1, rs2, rs3 := trio(t, "failover auto")
	rs1.Run("echo 'cluster { }' >> ../drover.conf")
	rs1.fill("site", 3)
	c.Start()
	rs3.Await("drover files status", "rs3 is in no cluster")
	rs2.Run("drover cluster init -i rs2 --name rs2 --role director,server --address " + rs2.Addr.String())

	for _, s := range []*Server{rs1, rs3} {
		token := rs2.Run(`drover cluster token --role server --json | sed -n 's/.*"token": *"\([^"]*\)".*/\1/p' | tr -d '\n'`)
		s.Run("drover cluster join " + rs2.Addr.String() + " " + token + " --name " + s.Name + " -i " + s.Name)
	}

	for _, s := range c.Servers {
		s.Await("drover cluster status --check")
	}

	rs1.Run("drover files sync")

	rs1.Run("ip link set eth0 down") // as in a power cut, no connection is closed
	cut := time.Now()
	rs1.StopAgent(unix.SIGKILL)
	rs1.Run("echo unsent | tee site/1 site/4")
	rs3.Await("drover files status", "origin rs2, epoch 3")
	t.Logf("the origin moved after %v", time.Since(cut).Round(100*time.Millisecond))
	rs2.Run("echo new > site/2")
	rs1.Run("ip link set eth0 up")
	rs1.StartAgent()
	c.Same()
	rs1.Run("cat site/[12] state/files/trees/site/trash/*-rescued/1; test ! -e site/4", "site 1 new unsent")
	rs1.Await("drover files status; cat state/files/trees/site/trash/*-rescued/4", "rescued 3 files", "unsent")

	rs2.Run("echo last > site/3")
	rs2.StopAgent(unix.SIGTERM)
	rs1.Run("drover files status; cat site/3", "origin rs1, epoch 4", "last")
}

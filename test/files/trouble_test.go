package files

import (
	"fmt"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/tier"
)

func TestSlowLaggingServerDelaysNobody(t *testing.T) {
	tier.Slow(t)

	c, rs1, rs2, rs3 := trio(t)
	rs1.Run("printf 'agent {\nmetrics_address 127.0.0.1:9100\n}\n' >> ../drover.conf")
	c.Start()
	rs1.Await("drover files status", "rs2 in step", "rs3 in step")
	rs2.Await("drover files status", "rs2 in step")

	rs2.frozen(func() {
		rs1.fill("site", 20)
		c.Same(rs1, rs3)

		c.Eventually(func() error {
			if s := rs1.Status().Servers; s[0].Behind < 2 || s[0].Queue < 20 || s[1].Behind > s[0].Behind/2 {
				return fmt.Errorf("want only rs2 behind, got %+v", s)
			}
			return nil
		})

		rs1.Await("curl -qsS --noproxy '*' http://127.0.0.1:9100/metrics", `drover_files_queue{server="rs3",tree="site"} 0`,
			`drover_files_behind_seconds{server="rs2",tree="site"}`, `drover_files_files{tree="site"} 20`)
	})

	c.Same()
	rs3.away(func() {
		rs1.Await("drover files status", "rs3 away", "its agent is not running")
		rs1.away(func() { rs1.Run("rm site/1; echo changed > site/2") })
	})

	c.Same()
}

func TestSlowTransferResumes(t *testing.T) {
	tier.Slow(t)

	c, rs1, rs2 := pair(t)
	c.Start()
	rs1.Run("tc qdisc add dev eth0 root tbf rate 8mbit burst 32k latency 100ms; head -c 32M /dev/urandom > video; mv video site")
	rs1.Await("drover files status", "rs2: sending:", "of 32 MiB", "left")
	rs2.Await("test $(stat -c %s state/files/trees/site/incoming/rs1/files/video) -gt 3000000")
	rs1.StopAgent(unix.SIGKILL)
	rs2.StopAgent(unix.SIGKILL)
	rs2.has(0) // visitors see no part of it
	rs1.Run("tc qdisc del dev eth0 root")
	rs2.StartAgent()
	rs1.StartAgent()
	c.Same()
	if sent := rs1.Status().Servers[0].Sent; sent > 30<<20 {
		t.Errorf("sent %d bytes after the crash, want only the rest of the file", sent)
	}
}

func TestFullDisk(t *testing.T) {
	c, rs1, rs2 := pair(t)
	c.disk(rs2.Home, "4m")
	rs1.Run("echo old > site/big")
	c.Start()
	c.Same()
	rs2.Run("head -c 2M /dev/zero > ballast")
	rs1.frozen(func() { rs1.Run("head -c 3M /dev/urandom > site/big; echo fits > site/small") })
	rs1.Await("drover files status", "rs2 failing", "big: no space left on device")
	rs2.Await("cat site/big site/small", "old fits")
	rs2.Run("rm ballast")
	c.Same()
}

func TestStoredState(t *testing.T) {
	c, rs1, rs2 := pair(t)
	rs1.fill("site", 3)
	c.Start()
	c.Same()

	const state = "state/files/trees/site/"
	rs2.away(func() { rs2.Run(`sed -i.old 's/"version":1/"version":2/' ` + state + "state.json") })
	rs2.Run("drover files status; cat "+state+"state.json", "upgrade it", `"version":2`)
	rs2.away(func() { rs2.Run("cd " + state + "; mv state.json.old state.json; truncate -s 9000 index.db") })
	rs2.Run("drover files status; rm "+state+"index.db", "if it is damaged, remove it")
	rs1.Run("echo changed > site/1")
	c.Same()
}

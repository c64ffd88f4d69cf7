package files

import (
	"fmt"
	"testing"

	"golang.org/x/sys/unix"
)

func TestBackupOfReceiver(t *testing.T)   { testBackupKnowsSync(t) }
func TestBackupOfSharedTree(t *testing.T) { testBackupKnowsSync(t, "shared") }

// testBackupKnowsSync backs up the server that is not the origin: first in sync, then cut off.
func testBackupKnowsSync(t *testing.T, tree ...string) {
	c, rs1, rs2 := pair(t, tree...)
	rs1.fill("site", 3)
	c.Start()
	c.Same()
	rs2.Run(fmt.Sprintf(`printf 'backup {\nrepository %s/repo\nfolder %s\n}\n' > backup.conf`, rs2.Home, rs2.Site))

	const run = "drover backup run -f backup.conf --state backups"
	rs2.Await(run, "folders: 3 files")
	rs1.StopAgent(unix.SIGTERM)
	rs2.away(func() {}) // so the test need not wait until it is a minute behind
	rs2.Await("! "+run, "is stale: nothing has arrived from rs1")
	rs1.StartAgent()
	rs2.Await(run)
}

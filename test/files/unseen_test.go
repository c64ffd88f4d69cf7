package files

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/tier"
)

// inotify reports none of these changes.
func TestSlowUnseenChanges(t *testing.T) {
	tier.Slow(t)
	c, rs1, rs2 := pair(t, "shared")
	rs1.fill("site/media", 3)
	rs1.Run("echo old | tee site/mapped site/linked")
	c.Start()
	c.Same()

	f, err := os.OpenFile(rs1.Site+"/mapped", os.O_RDWR, 0)
	c.Must(err)
	defer f.Close()
	page, err := unix.Mmap(int(f.Fd()), 0, 3, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	c.Must(err)
	defer func() { c.Must(unix.Munmap(page)) }()
	copy(page, "one")
	rs2.Run("ln site/linked outside; echo new > outside")
	rs1.Await("cat site/linked ../rs2/site/mapped", "new one")
	copy(page, "two") // the page is dirty already, so no time changes
	rs2.Await("cat site/mapped", "two")

	c.disk(rs2.Site+"/media", "4m")
	rs2.Await("drover agent logs", "another file system is mounted at media: fetching 3 files")
	c.Same()
	rs1.has(5)
}

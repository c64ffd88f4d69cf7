package tree

import (
	"os"
	"testing"

	"github.com/drover-lvs/drover/test/need"
	"github.com/drover-lvs/drover/test/tier"
)

// A map of 80,000 holes is over 1 MiB. Here they lie far out, so that each takes more digits and fewer are enough.
func TestSlowManyHoles(t *testing.T) {
	tier.Slow(t)

	s := newSeries(t)
	f, err := os.Create(s.folder + "/disk.img")
	s.must(err)

	for i := range int64(72000) {
		_, err := f.WriteAt([]byte{byte(i) | 1}, 100e6+i*8192)
		s.must(err)
	}

	s.must(f.Close())
	s.sh("echo after > z")
	if files, _ := s.backUp(nil).Manifest.Total("/"); files != 2 {
		t.Errorf("got %d files, want 2", files)
	}
}

func TestHoles(t *testing.T) {
	newSeries(t).step(`truncate -s 1M empty; echo a > tail; truncate -s 1M tail; ln tail linked
		for at in 3 50 51 200; do echo $at | dd of=$(printf %0200d 1) bs=4k seek=$at conv=notrunc status=none; done`)
}

func TestACLsAreExact(t *testing.T) {
	need.Programs(t, "setfacl")

	s := newSeries(t)
	s.step(`mkdir d; echo > d/before; setfacl -m u:daemon:rwx -m d:u:daemon:rwx -m d:g:4711:r d; echo > d/after`)
	s.step(`echo > plain; mkdir folder; mv plain folder d; echo more >> d/before`)                           // these have no ACL, in a folder with a default
	s.step(`setfacl -m d:u::r d; echo > d/script; chmod 700 d/script; mkdir d/private; chmod 700 d/private`) // the default masks a mode
	s.step(`echo > d/second; chmod 700 d/second`)
	s.step(`setfacl -b d`)
}

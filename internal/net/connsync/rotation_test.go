package connsync

import (
	"errors"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/sys/keyring"
)

func TestRotationKeepsPeersSynced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const old, fresh = "a key that both have", "the key that follows"
		write := func(path, key string) error { return os.WriteFile(path, []byte(key), 0o600) }
		s := newSite(t, newFakeTable(), newFakeTable())
		s.keyFiles = map[int]string{0: t.TempDir() + "/key", 1: t.TempDir() + "/key"}

		for i := range 2 {
			s.stops[i]()
			s.start(i)
		}

		forged := func(i int) uint64 { return s.peers[i].Status().Counts.Refused[ReasonForged.String()] }
		for n, step := range []struct {
			do   func(path string) error
			keys []string
		}{
			{func(p string) error {
				return errors.Join(write(p, old), write(p+".next", fresh), write(p+".retiring", old))
			}, []string{old, fresh}},
			{func(p string) error { return write(p, fresh) }, []string{fresh, old}},
			{func(p string) error { return errors.Join(os.Remove(p+".next"), os.Remove(p+".retiring")) }, []string{fresh}},
		} {
			for i := range 2 {
				err := step.do(s.keyFiles[i])
				time.Sleep(3 * time.Second)
				s.tables[i].set(numbered(2*n + i))
				s.waitSynced(time.Minute, "a step")

				ids := s.peers[i].Status().Keys
				if err != nil || forged(0)+forged(1) > 0 || !slices.EqualFunc(ids, step.keys, func(id, key string) bool { return id == keyring.ID(key) }) {
					t.Fatalf("step %d: %v, %+v", n, err, s.peers[i].Status())
				}
			}
		}

		err := write(s.keyFiles[1], old)
		time.Sleep(3 * time.Second)
		if err != nil || forged(0) == 0 {
			t.Errorf("the old key is accepted (%v)", err)
		}
	})
}

package vrrp

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestRestate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var events []string
		h := newHost(&segment{}, "a", 1, time.Now(), &events)
		defer h.stop()

		router := func(name string, vrid uint8, group, device string, interval time.Duration) Instance {
			i := instance(100)
			i.Name = name
			i.VRID = vrid
			i.SyncGroup = group
			i.Interface = device
			i.Settings.Interval = interval

			return i
		}

		old := []Instance{router("M", 1, "G", "eth0", time.Second), router("B", 2, "", "eth0", time.Minute), router("F", 3, "", "eth9", time.Second)}
		h.set(old...)
		time.Sleep(5 * time.Second)

		began := time.Now()
		h.set(append(old, router("new", 4, "H", "eth0", time.Second))...)
		h.Restate(began)

		var got []string
		for _, e := range events {
			if strings.Contains(e, " still ") {
				got = append(got, e)
			}
		}

		if diff := cmp.Diff([]string{"5000 a G still MASTER", "5000 a B still BACKUP", "5000 a F still FAULT"}, got); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	})
}

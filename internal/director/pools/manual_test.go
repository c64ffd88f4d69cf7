package pools

import (
	"errors"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// TestReloadRepairs: a reload undoes what ipvsadm has changed, but does not end a drain.
func TestReloadRepairs(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, virtual(1, 11, 12), virtual(2, 11, 12), virtual(3, 11))
		s.run()
		all := s.table.services
		all[0].Destinations = all[0].Destinations[1:] // the newest is first
		all[1].Destinations[1].Weight = 77
		all[1].Destinations[0].Weight = 0
		all[1].Destinations[0].Drain = true
		all[2].Scheduler = "sh"
		s.table.staged = all
		s.director.Set(s.config)
		s.wants("after a reload", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=1 198.51.100.12:80=1\n"+
			"TCP 192.0.2.2:80 wrr: 198.51.100.11:80=1 198.51.100.12:80=0\nTCP 192.0.2.3:80 wrr: 198.51.100.11:80=1")
		s.end()
	})
}

// TestDeletedServiceComesBack: status says that the service is up, so it has to exist. The other services stay as they are.
func TestDeletedServiceComesBack(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, virtual(1, 11), virtual(2, 12), virtual(3, 13))
		s.run()

		must.NoError(t, s.director.do(t.Context(), func() {
			s.table.services[0].Destinations[0].Weight = 0
			s.table.services = slices.Delete(s.table.services, 1, 2)
		}))

		s.sleep(2 * verifyInterval)
		s.wants("after the repair", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=0\n"+
			"TCP 192.0.2.3:80 wrr: 198.51.100.13:80=1\nTCP 192.0.2.2:80 wrr: 198.51.100.12:80=1")
		s.end()
	})
}

// TestLostServiceIsReportedOnce: a data path that stays broken must not fill the log.
func TestLostServiceIsReportedOnce(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, virtual(1, 11))
		s.run()
		s.reported = nil

		must.NoError(t, s.director.do(t.Context(), func() {
			s.table.services = nil
			s.table.broken = errors.New("the maps are gone")
		}))

		s.sleep(5 * verifyInterval)
		s.wantsEvents("while it is broken", "Services are missing from the data path: adding them again", "The data path cannot be changed")
		s.end()
	})
}

func TestRestoredServicesGetECMPBack(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		announced := virtual(2, 11)
		announced.Template.Flags |= lvs.ECMP
		s := newScene(t, virtual(1, 11), announced)
		s.run()
		if err := s.director.do(t.Context(), func() { s.table.services[1].Flags &^= lvs.ECMP }); err != nil {
			t.Fatal(err)
		}

		time.Sleep(2 * verifyInterval)
		synctest.Wait()
		if s.table.services[1].Flags&lvs.ECMP == 0 {
			t.Error("the announced service lacks lvs.ECMP")
		}

		s.end()
	})
}

// TestRetriesKeepADrain: "drover drain" writes to the data path, and only a change of the pool undoes that.
func TestRetriesKeepADrain(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, virtual(1, 11, 12, 13))
		s.table.refuses = map[netip.Addr]error{netip.MustParseAddr("198.51.100.13"): lvs.ErrMemory}
		s.run()

		must.NoError(t, s.director.do(t.Context(), func() {
			drained := &s.table.services[0].Destinations[1] // the newest is first
			drained.Weight = 0
			drained.Drain = true
		}))

		s.sleep(maxRetryDelay + 2*tickInterval)
		s.wants("after retries", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=0 198.51.100.12:80=1")

		must.NoError(t, s.director.do(t.Context(), func() { s.table.refuses = nil }))
		s.sleep(maxRetryDelay + 2*tickInterval)
		s.wants("when the server fits", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=0 198.51.100.12:80=1 198.51.100.13:80=1")

		s.report("198.51.100.12", false)
		s.wants("when the pool changes", "TCP 192.0.2.1:80 wrr: 198.51.100.11:80=1 198.51.100.13:80=1")
		s.end()
	})
}

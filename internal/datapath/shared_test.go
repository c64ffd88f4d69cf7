package datapath

import (
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/datapath/loopback"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
	"github.com/drover-lvs/drover/test/must"
)

// checkSharing checks that readers share a view after KeepOpen, and still see each change. It unloads the data path.
func checkSharing(t *testing.T, f folder) {
	t.Helper()

	shares := func() bool { return must.Get(Open(false)).Close() == nil && SharedNamespace() == f.Namespace() }
	stop := KeepOpen()
	must.Eventually(t, "a shared view", shares)
	stop()
	if shares() {
		t.Fatal("a view is shared after stop")
	}

	defer KeepOpen()()

	must.Eventually(t, "a shared view", shares)
	reader := must.Get(Open(false))
	other := must.Get(Open(false))
	defer reader.Close()

	must.NoError(t, errors.Join(other.Close(), other.Close()))
	if reader.view != other.view || reader.sharers.Load() != 1 {
		t.Fatalf("the readers have the views %p and %p, with %d sharers",
			reader.view, other.view, reader.sharers.Load())
	}

	vip := VIP{Addr: ruleKey.Addr.Addr(), Standby: true}
	for _, step := range []struct {
		name              string
		change            func(*Table) error
		services, standby int
	}{
		{"at first", func(*Table) error { return nil }, 0, 0},
		{"a new service", func(w *Table) error { return addBoth(w, ruleKey, at("198.51.100.10:80")) }, 1, 0},
		{"on standby", func(w *Table) error { return w.SetVIPs([]VIP{vip}) }, 1, 1},
		{"a deletion that was not counted", func(w *Table) error {
			defer func() { w.control.at(0).Changes-- }()
			return w.DeleteService(ruleKey)
		}, 0, 1},
	} {
		must.NoError(t, With(true, step.change))
		var first *serviceKeys
		for range 2 {
			services, err := reader.Services()
			standby, standbyErr := reader.Standby()
			wrong, vipErr := MismatchedVIPs([]VIP{vip})
			must.NoError(t, errors.Join(err, standbyErr, vipErr, RenewLeases([]netip.Addr{vip.Addr}, time.Second)))
			if len(services) != step.services || len(standby) != step.standby || len(wrong) != 1-step.standby ||
				slices.ContainsFunc(services, func(s lvs.ServiceState) bool { return len(s.Destinations) != 1 }) {
				t.Errorf("%s: services %v, on standby %v, mismatched %v", step.name, services, standby, wrong)
			}
			if keys := reader.keys.Load(); keys == nil || first != nil && keys != first {
				t.Errorf("%s: the map of services was listed again", step.name)
			}

			first = reader.keys.Load()
		}
	}

	h, err := Reconcile()
	must.NoError(t, err)

	pinned, _ := filepath.Glob(f.Pin(pins.HookPrefix + "*"))
	if h.links == nil || len(h.links) == 0 && len(pinned) > 0 || !h.links.Attached() {
		t.Errorf("Holds polls %v, and the links are %v", h.links, pinned)
	}

	must.NoError(t, os.Rename(f.Pin(pins.ReadyPin), f.Pin("away")))
	if h.Holds() {
		t.Error("a data path that is being unloaded holds")
	}

	must.NoError(t, os.Rename(f.Pin("away"), f.Pin(pins.ReadyPin)))
	held := h.Holds()
	must.NoError(t, sysctl.Set(loopback.Sysctls[3], "0"))
	if !held || h.Holds() {
		t.Errorf("before and after a sysctl is cleared, Holds returns %t and %t", held, h.Holds())
	}

	must.Eventually(t, "a shared view", shares)
	must.NoError(t, os.Remove(f.Pin(directorMapOrigins)))
	if v := sharedView(); v != nil || SharedNamespace() != 0 {
		t.Error("the view is still shared after a pin has changed")
	}

	must.NoError(t, Unload())
	if _, err := Open(false); !errors.Is(err, ErrNotLoaded) {
		t.Errorf("opening an unloaded data path: %v", err)
	}

	_, err = reader.Services() // its maps stay open
	must.NoError(t, err)
}

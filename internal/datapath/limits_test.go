package datapath

import (
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
)

// TestLimits: the limits in package lvs match the sizes of the maps.
func TestLimits(t *testing.T) {
	t.Parallel()

	spec, err := loadDirector()
	if err != nil {
		t.Fatal(err)
	}

	got := [2]int{int(spec.Maps[directorMapServices].MaxEntries / 2), int(spec.Maps[directorMapDests].MaxEntries)}
	if want := [2]int{lvs.MaxServices, lvs.MaxTotalServers}; got != want {
		t.Errorf("services and servers %v, want %v", got, want)
	}
}

package loadcmd

import (
	"testing"

	"github.com/drover-lvs/drover/internal/load"
)

func TestLoadLooksUpPunycode(t *testing.T) {
	var f requestFlags
	err := f.apply(&load.Options{URL: "http://例子.example/"}, nil)
	if err != nil || f.connectTo != "xn--fsqu00a.example" {
		t.Errorf("it looks up %q: %v", f.connectTo, err)
	}
}

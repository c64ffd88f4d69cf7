package datapath

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// TestHoldPins: a lab that goes leaves the mount to one that has loaded nothing yet.
func TestHoldPins(t *testing.T) {
	t.Setenv("DROVER_RUN", filepath.Join(t.TempDir(), "run"))
	first, second := t.TempDir(), t.TempDir()
	if err := errors.Join(HoldPins(first), HoldPins(second), os.Remove(first), UnmountPins()); err != nil || !pinsMounted() {
		t.Errorf("with one holder left: mounted is %t, %v", pinsMounted(), err)
	}
	if err := errors.Join(os.Remove(second), UnmountPins()); err != nil || pinsMounted() {
		t.Errorf("with none left: mounted is %t, %v", pinsMounted(), err)
	}
}

package lab

import (
	"errors"
	"testing"
	"time"
)

// TestLock: a lab that is being changed delays its own Down, and no other lab.
func TestLock(t *testing.T) {
	busy := upLab(t, Config{Family: V4})
	unlock, err := busy.lock()
	if err != nil {
		t.Fatal(err)
	}

	down := make(chan error, 1)
	go func() { down <- busy.Down() }()
	late := time.AfterFunc(2*time.Minute, unlock)
	if err := upLab(t, Config{Family: V4}).Down(); err != nil {
		t.Error(err)
	}
	if !late.Stop() {
		t.Fatal("another lab waited for this lab's lock")
	}
	if !busy.processes[0].Alive() {
		t.Error("Down did not wait for the lock")
	}

	unlock()
	if err := <-down; err != nil {
		t.Error(err)
	}
	if _, err := busy.lock(); !errors.Is(err, ErrNotUp) {
		t.Errorf("lock after Down: %v, want ErrNotUp", err)
	}
}

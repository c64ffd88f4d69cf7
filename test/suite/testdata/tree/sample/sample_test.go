package sample

import (
	"flag"
	"testing"
)

var none = flag.Bool("none", false, "run no test, and succeed")

func TestMain(m *testing.M) {
	if flag.Parse(); !*none {
		m.Run()
	}
}

func TestGood(t *testing.T) {
	t.Run("row", func(t *testing.T) { t.Skip("runs in TestSlowGood") })
}

func TestSkips(t *testing.T) {
	t.Run("row", func(t *testing.T) { t.Skip("needs PHP") })
}

func TestFails(t *testing.T) {
	t.Run("row", func(t *testing.T) {
		for range 500 {
			t.Log("noise")
		}
		t.Error("the cause")
	})
}

func TestCrashes(t *testing.T) {
	go panic("in a goroutine")
	select {}
}

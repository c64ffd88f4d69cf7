package progress

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestMeter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var got []Report
		m := NewMeter(func(r Report) { got = append(got, r) })
		m.Begin("unpacking", 100, Bytes)
		m.Add(5) // too soon to tell
		time.Sleep(2 * time.Second)
		m.Add(20)
		m.Begin("comparing", 0, "files")
		time.Sleep(2 * time.Second)
		m.Set(12, 10) // more than was expected

		want := []Report{
			{Step: "unpacking", Total: 100, Unit: Bytes},
			{Step: "unpacking", Done: 25, Total: 100, Unit: Bytes, Left: 6},
			{Step: "comparing", Unit: "files"},
			{Step: "comparing", Done: 12, Total: 10, Unit: "files"},
		}

		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("reports (-want +got):\n%s", diff)
		}
	})
}

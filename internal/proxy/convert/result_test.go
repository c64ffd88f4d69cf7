package convert

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

func TestCollidingPools(t *testing.T) {
	r := NewResult()
	var names []string
	for name := range strings.FieldsSeq("a a-3 a a a-2 a") {
		names = append(names, r.AddPool(model.Pool{Name: name}))
	}

	if got, want := strings.Join(names, " "), "a a-3 a-2 a-4 a-2-2 a-5"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if n := testing.AllocsPerRun(500, func() { r.AddPool(model.Pool{Name: "a"}) }); n > 50 {
		t.Errorf("a pool takes %v allocations: AddPool tries the names that it has given out", n)
	}
}

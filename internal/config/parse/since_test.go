package parse

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

func TestSince(t *testing.T) {
	var p Parser
	flush := false
	at := syntax.Position{File: "keepalived.conf", Line: 3}

	read := Since("0.4.0", "it flushes", func(*Parser, *syntax.Statement) { flush = true })
	read(&p, &syntax.Statement{At: at, Words: []string{"flush"}})

	diff := cmp.Diff(NewEffects{{at, "flush", "0.4.0", "it flushes"}}, p.NewEffects)
	if diff != "" || !flush {
		t.Errorf("read %v, effects (-want +got):\n%s", flush, diff)
	}
}

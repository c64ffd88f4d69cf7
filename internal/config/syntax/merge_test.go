package syntax

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/must"
)

func TestMergeOfAPair(t *testing.T) {
	const first = `# the shop
vrrp_instance site {
    state MASTER
    priority 150
    virtual_router_id 51
    unicast_peer {
        192.0.2.3
    }
}

virtual_server 192.0.2.100 80
{
    real_server 192.0.2.11 80 {
        weight 1
    }
}
`

	const second = `vrrp_instance site {
	state BACKUP
	priority 100
	virtual_router_id   51 # ask the network team
	unicast_peer {
		192.0.2.2
	}
}
include local.conf
virtual_server 192.0.2.100 80
{
    real_server 192.0.2.10 80 {
        weight 1
    }
    real_server 192.0.2.11 80 {
        weight 1
    }
}`

	const want = `# the shop
vrrp_instance site {
    @lb1 state MASTER
	@lb2 state BACKUP
    @lb1 priority 150
	@lb2 priority 100
    # ask the network team
    virtual_router_id 51
    unicast_peer {
        @lb1 192.0.2.3
		@lb2 192.0.2.2
    }
}

@lb2 include local.conf
virtual_server 192.0.2.100 80
{
    @lb2 real_server 192.0.2.10 80 {
        @lb2 weight 1
    @lb2 }
    real_server 192.0.2.11 80 {
        weight 1
    }
}
`

	if diff := cmp.Diff(want, Merge(first, []string{"lb1"}, second, "lb2")); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestEachHostReadsItsOwnTextAfterAMerge(t *testing.T) {
	pieces := []string{
		"a 1", "a 2", "b {", "b\n{", "c { d 1 }", "}", "}", "} e {", "", "# note", "a 1 # why", "@h0 f", "@^h1 g", "@h2 h", `i "x  { y"`, `i "x { y"`,
		"$V=1", "$V=2", "j $V", "$M= \\\n k 1 \\\n k 2", "$M= \\\n k 3", "$M", "~SEQ(n, 1, 2) l ${n}",
	}

	file := filepath.Join(t.TempDir(), "k.conf")
	must.NoError(t, os.WriteFile(file, nil, 0o600))

	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		var texts, ids []string
		merged := ""
		for host := range 3 {
			text := ""
			id := fmt.Sprint("h", host)

			for range random.IntN(14) {
				text += pieces[random.IntN(len(pieces))] + "\n"
			}

			if host == 0 {
				merged = text
			}

			merged = Merge(merged, ids, text, id)
			texts = append(texts, text)
			ids = append(ids, id)
		}

		for host, id := range ids {
			if want, got := wordsRead(t, file, texts[host], id), wordsRead(t, file, merged, id); got != want {
				t.Fatalf("seed %d: %s reads %s instead of %s in\n%s", seed, id, got, want, merged)
			}
		}
	}
}

type fixedText struct {
	Unwatched
	text string
}

func (f fixedText) Text(string, string) string { return f.text }

func wordsRead(t *testing.T, file, text, id string) string {
	t.Helper()

	statements, _, err := Read(file, Options{ID: id, Watch: fixedText{text: text}})
	must.NoError(t, err)

	var flat func([]Statement) string
	flat = func(block []Statement) (words string) {
		for _, s := range block {
			words += fmt.Sprintf("%q{%s}", s.Words, flat(s.Block))
		}
		return words
	}

	return flat(statements)
}

func TestUnbalanced(t *testing.T) {
	const text = `global_defs {
router_id flush
}
@a vrrp_instance one {
@b vrrp_instance two {
}
virtual_server 192.0.2.1 80 {
    real_server 192.0.2.11 80 {
        TCP_CHECK {
            retry 1 # {
        } #1
    } #2
    real_server 192.0.2.12 80
    {
        weight 1
    } #3
} #4
virtual_server 192.0.2.2 80 {
} #5
`

	const open = ": its block is not closed: add the missing }"
	for _, row := range []struct{ from, to, want string }{
		{"", "", "<nil>"},
		{"} #1", "", "k:9: TCP_CHECK" + open},
		{"} #2", "", "k:8: real_server" + open},
		{"} #3", "", "k:13: real_server" + open},
		{"} #4", "", "k:7: virtual_server" + open},
		{"} #5", "", "k:18: virtual_server" + open},
		{"} #5", "}\n}", "k:20: } closes no block: remove it, or add the missing { above"},
	} {
		if got := fmt.Sprint(Unbalanced("k", strings.Replace(text, row.from, row.to, 1), "a")); got != row.want {
			t.Errorf("without %q: got %s, want %s", row.from, got, row.want)
		}
	}
}

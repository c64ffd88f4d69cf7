package convert

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/convert/haproxy"
	"github.com/drover-lvs/drover/internal/proxy/convert/nginx"
	"github.com/drover-lvs/drover/test/tier"
)

// TestIgnoredHaveProofs demands a sample or a reason for each directive that an import ignores.
func TestIgnoredHaveProofs(t *testing.T) {
	for program, keywords := range map[string][]string{"nginx": nginx.Ignored(), "haproxy": haproxy.Ignored()} {
		var text string
		for _, p := range proofs {
			if p.program == program {
				text += p.text + "\n"
			}
		}

		for _, list := range unseen[program] {
			text += strings.ReplaceAll(strings.Join(strings.Fields(list), "\n"), "+", " ") + "\n"
		}

		for _, keyword := range keywords {
			words := strings.Replace(regexp.QuoteMeta(keyword), "server ", "server (.* )?", 1)
			if !regexp.MustCompile(`(?m)(^|[;{]) *` + words + `([ ;]|$)`).MatchString(text) {
				t.Errorf("%s: %q is ignored: add it to proofs, or to unseen", program, keyword)
			}
		}
	}
}

func TestSlowIgnoredAreHarmless(t *testing.T) {
	tier.Slow(t)

	root := newRoot(t)
	trials := map[string]trial{}
	for _, p := range proofs {
		for i, play := range p.plays {
			trials[fmt.Sprint(p.program, "/", p.name, "/", i)] = trial{p.program, strings.ReplaceAll(p.text, "/WWW", root), play}
		}
	}

	runTrials(t, trials)
}

// A proof is a file with ignored directives, whose values are far from the defaults, and the plays that could tell.
type proof struct {
	program, name, text string
	plays               []play
}

// transfers are the plays in which buffers and sockets count.
var transfers = []play{
	exchange{Method: "POST", Size: large, Answers: []string{"large"}},
	exchange{Method: "PUT", Size: large, Chunked: true, Expect: true, Answers: []string{"chunks"}},
	exchange{Method: "POST", Size: 200_000, Client: slowSender},
	exchange{Method: "POST", Size: 200_000, Answers: []string{"early"}},
	exchange{Method: "GET", Client: slowReader, Answers: []string{"large"}},
	exchange{Method: "GET", Answers: []string{"until the close"}},
	exchange{Method: "GET", Answers: []string{"cut chunks"}},
	exchange{Method: "GET", Answers: []string{"reset"}},
	series{Method: "GET", Pause: true},
}

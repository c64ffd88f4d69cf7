package twin

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

// A pair is the twins for one run of a scenario: keepalived's host first, then Drover's.
type pair struct {
	hosts  []*host
	folder string
	advert time.Duration
}

// newPair builds the twins. Close the pair even after an error.
func newPair(binary string, advert time.Duration) (*pair, error) {
	folder, err := os.MkdirTemp("", "twin")
	p := &pair{folder: folder, advert: advert}
	if err != nil {
		return p, err
	}

	for _, name := range []string{"keepalived", "drover"} {
		h := &host{folder: filepath.Join(folder, name)}
		if h.near, err = newNetns(); err != nil {
			return p, err
		}

		if h.far, err = newNetns(); err != nil {
			h.near.close()
			return p, err
		}

		h.variables = p.variables(h.folder)
		h.peer = &keepalived{daemon{netns: h.far, folder: filepath.Join(h.folder, "peer")}}

		d := daemon{netns: h.near, folder: h.folder}
		h.director = (&keepalived{d})
		if name == "drover" {
			h.director = &drover{daemon: d, binary: binary}
		}

		p.hosts = append(p.hosts, h)
	}

	return p, p.both(func(_ int, h *host) error { return h.build() })
}

func (p *pair) variables(folder string) *strings.Replacer {
	// keepalived 2.3 does not run /bin/sh, which is a symbolic link.
	script := func(name string) string { return "/usr/bin/dash " + filepath.Join(folder, name) }
	return strings.NewReplacer("${DIR}", folder, "${CALL}", script("call"), "${EXIT}", script("exit"), "${READER}", script("reader"),
		"${ADVERT}", fmt.Sprint(p.advert.Seconds()), "${BFD}", fmt.Sprint(min(p.advert.Milliseconds(), 1000)),
		"${NEAR}", "1", "${FAR}", "2")
}

// both calls f for both hosts at once.
func (p *pair) both(f func(int, *host) error) error {
	errs := make(chan error)
	for i, h := range p.hosts {
		go func() { errs <- f(i, h) }()
	}

	var err error
	for range p.hosts {
		err = errors.Join(err, <-errs)
	}

	return err
}

func (p *pair) apply(step Step, file File) error {
	return p.both(func(_ int, h *host) error {
		h.recorder.reset()
		return h.apply(step, file)
	})
}

var chatter = regexp.MustCompile(`gratuitous ARP|Neighbour Advert|Printing VRRP as json|Executed \[|discarding`)

// logs returns the last lines that both programs have logged.
func (p *pair) logs() string {
	var out strings.Builder
	for _, h := range p.hosts {
		text, _ := os.ReadFile(filepath.Join(h.folder, "log")) // there is none before the first start
		lines := strings.SplitAfter(string(text), "\n")
		var kept []string
		for _, line := range lines {
			if !chatter.MatchString(line) {
				kept = append(kept, line)
			}
		}

		fmt.Fprintf(&out, "%s logged:\n%s", filepath.Base(h.folder), indent(strings.Join(kept[max(0, len(kept)-20):], "")))
	}

	return out.String()
}

func (p *pair) close() error {
	return errors.Join(p.both(func(_ int, h *host) error { return h.close() }), os.RemoveAll(p.folder))
}

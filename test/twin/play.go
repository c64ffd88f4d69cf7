package twin

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts"
)

// timeout bounds each wait for something that must happen.
const timeout = 90 * time.Second

// await polls until done reports true.
func await(what string, done func() bool) error {
	begin := time.Now()
	for pause := 2 * time.Millisecond; !done(); pause = min(2*pause, 50*time.Millisecond) {
		if time.Since(begin) > timeout {
			return fmt.Errorf("wait for %s: timeout after %s", what, timeout)
		}
		time.Sleep(pause)
	}

	return nil
}

// An outcome is the result of one run of a scenario.
type outcome struct {
	steps       int            // how many were compared
	allowed     map[string]int // how many of them met each entry of docs/features.md
	differences []difference   // the unlisted ones of the last step
	logs        string         // if there are differences
}

// kinds returns the kinds of the differences. Two runs with the same kinds count as showing the same difference.
func (o *outcome) kinds() string {
	var kinds []string
	for _, d := range o.differences {
		kinds = append(kinds, d.kind())
	}
	return strings.Join(slices.Compact(kinds), " ")
}

// play runs a scenario until its end, its first unlisted difference, or a listed one after which
// the twins go separate ways.
func play(s Scenario, binary, version string, advert time.Duration) (out outcome, err error) {
	p, err := newPair(binary, advert)
	defer func() {
		if err != nil {
			err = fmt.Errorf("%w\n%s", err, p.logs())
		}
		err = errors.Join(err, p.close())
	}()
	if err != nil {
		return out, err
	}

	out.allowed = map[string]int{}
	m := &moment{version: version}
	for i, step := range s.Steps {
		m.advance(Scenario{Steps: s.Steps[:i+1]})
		if err := p.apply(step, m.file); err != nil {
			return out, fmt.Errorf("step %d, %s: %w", i+1, step.Line, err)
		}

		if step.File != nil {
			if m.config, _, err = parts.Load(filepath.Join(p.hosts[1].folder, "keepalived.conf"), config.Options{}); err != nil {
				return out, fmt.Errorf("step %d, %s: %w", i+1, step.Line, err)
			}
		}

		r, err := p.settle(m)
		if err != nil {
			return out, fmt.Errorf("after step %d, %s: %w", i+1, step.Line, err)
		}

		out.steps++
		for _, entry := range r.entries {
			out.allowed[entry]++
		}

		out.differences = r.unlisted
		if len(r.unlisted) > 0 {
			out.logs = p.logs()
		}
		if len(r.unlisted) > 0 || r.parted {
			break
		}
	}

	return out, nil
}

// settle looks at both hosts until they agree and nothing has changed for longer than any timer that the step can have
// started. A difference must persist well beyond that.
func (p *pair) settle(m *moment) (ruling, error) {
	quiet := m.longestTimer(p.advert)
	persistence := quiet + time.Second + 10*p.advert
	begin, changed := time.Now(), time.Now()
	for pause := p.advert; ; pause = quiet / 2 {
		time.Sleep(pause)
		looked := time.Now()

		var seen [2]observation
		err := p.both(func(i int, h *host) (err error) {
			seen[i], err = h.observe()
			return err
		})
		if err != nil {
			return ruling{}, err
		}

		if !maps.Equal(seen[0], m.keepalived) || !maps.Equal(seen[1], m.drover) {
			m.keepalived = seen[0]
			m.drover = seen[1]
			changed = time.Now()
		}

		r := m.rule()
		if still := looked.Sub(changed); still >= persistence || still >= quiet && len(r.unlisted) == 0 {
			return r, nil
		}

		if time.Since(begin) > 5*persistence { // one of them flaps
			r.parted = true
			return r, nil
		}
	}
}

// longestTimer returns how long a director may show no change although it has not finished reacting to the step.
func (m *moment) longestTimer(advert time.Duration) time.Duration {
	longest := 5 * advert // the down interval is under four adverts, and preempt_delay is one
	if m.file.has("version 2") {
		longest = max(longest, 4*time.Second+advert)
	}

	if m.file.has("vrrp_script") && (m.step.File != nil || strings.HasPrefix(m.step.Line, "write S")) {
		runs := time.Duration(1)
		if m.file.has("rise 2") || m.file.has("fall 2") {
			runs = 2
		}
		longest = max(longest, runs*time.Second+2*advert)
	}

	if m.file.has("bfd_instance") { // a session that is down sends a packet a second
		longest = max(longest, 2*time.Second+2*advert)
	}

	return longest
}

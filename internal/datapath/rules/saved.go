package rules

import (
	"errors"
	"fmt"
	"net/netip"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/lvs/ipvsadm"
)

// A savedSection is one section of the text that "drover save" writes and "drover restore" reads. Each of its lines is
// a drover command, without the leading "drover".
type savedSection interface {
	command() string // the first word of its lines, unique among the sections
	title() string   // the comment above its lines
	lines(savedTable) ([]string, error)
	// reset is called when a restore begins, to remove what the section covers.
	reset(*restoration) error
	// read parses a line without its first word, and returns the function that applies it. That is nil if read has
	// stored the result in s instead.
	read(s *Saved, words []string) (func(*restoration) error, error)
}

// savedSections lists the sections in the order in which they are saved. A section refers only to earlier ones.
var savedSections = []savedSection{savedServices{}, savedServiceTimeouts{}, savedTunes{}, savedMarks{}, savedAccess{}, savedStandby{}}

// savedTable is the source from which "drover save" reads the configuration: a datapath.Table, or a
// datapath.EmptyTable if no data path is loaded.
type savedTable interface {
	Services() ([]lvs.ServiceState, error)
	Timeouts() (lvs.Timeouts, error)
	ServiceTimeouts(lvs.ServiceKey) (lvs.ServiceTimeouts, error)
	Tunes() []datapath.Tune
	Marks() ([]lvs.MarkRule, error)
	AccessRules() ([]lvs.AccessRule, error)
	AccessLimit() (lvs.AccessLimit, error)
	Standby() ([]netip.Addr, error)
}

// savedServices is the section of the "drover save" text for services, servers and the timeouts of ipvsadm --set.
type savedServices struct{}

func (savedServices) command() string { return "ipvsadm" }
func (savedServices) title() string {
	return "Virtual services with their servers in the order in which they were added, and the timeouts of all"
}

func (savedServices) lines(t savedTable) ([]string, error) {
	services, err := t.Services()
	if err != nil {
		return nil, err
	}

	var lines []string
	for i := range services {
		lines = append(lines, ipvsadm.Rules(&services[i])...)
	}

	timeouts, err := t.Timeouts()
	return append(lines, ipvsadm.TimeoutsRule(timeouts)), err
}

func (savedServices) reset(r *restoration) error {
	return errors.Join(r.table.Flush(), r.table.SetTimeouts(lvs.DefaultTimeouts))
}

func (savedServices) read(s *Saved, words []string) (func(*restoration) error, error) {
	rule, err := ipvsadm.ParseRule(words)
	switch {
	case err != nil:
	case rule.AddsService():
		err = countUpTo(&s.services, lvs.MaxServices, "services")
	case rule.AddsServer():
		err = countUpTo(&s.servers, lvs.MaxTotalServers, "servers")
	}

	return func(r *restoration) error { return rule.Apply(r.table) }, err
}

// savedServiceTimeouts is the section of the "drover save" text for per-service timeouts.
type savedServiceTimeouts struct{}

func (savedServiceTimeouts) command() string { return "timeouts" }
func (savedServiceTimeouts) title() string   { return "Timeouts that services have of their own" }

func (savedServiceTimeouts) lines(t savedTable) ([]string, error) {
	services, err := t.Services()
	if err != nil {
		return nil, err
	}

	var lines []string
	for _, s := range services {
		own, err := t.ServiceTimeouts(s.ServiceKey)
		if err != nil {
			return nil, err
		}

		if words := FormatTimeouts(timeoutsOf(s.Text(), own)); words != "" {
			lines = append(lines, "set "+s.Text()+" "+words)
		}
	}

	return lines, nil
}

func (savedServiceTimeouts) reset(*restoration) error { return nil } // they are deleted with the services

func (savedServiceTimeouts) read(_ *Saved, words []string) (func(*restoration) error, error) {
	if len(words) < 4 || words[0] != "set" || len(words)%2 != 0 {
		return nil, errors.New("expected timeouts set SERVICE, and pairs of --STATE TIME")
	}

	key, err := lvs.ParseServiceKey(words[1])
	if err != nil {
		return nil, err
	}

	var timeouts lvs.ServiceTimeouts
	for i := 2; i < len(words); i += 2 {
		if len(words[i]) < 3 || words[i][:2] != "--" {
			return nil, fmt.Errorf("%q: expected --STATE TIME", words[i])
		}
		if err := setTimeout(&timeouts, key, words[i][2:], words[i+1]); err != nil {
			return nil, err
		}
	}

	return func(r *restoration) error { return r.table.SetServiceTimeouts(key, timeouts) }, nil
}

// savedTunes is the section of "drover save" for the data path's parameters ("drover tune") that differ from their
// defaults.
type savedTunes struct{}

func (savedTunes) command() string { return "tune" }
func (savedTunes) title() string   { return "Tunes that differ from their defaults" }

func (savedTunes) lines(t savedTable) ([]string, error) {
	var lines []string
	for _, tune := range t.Tunes() {
		if tune.SavedValue() != tune.Default {
			lines = append(lines, fmt.Sprintf("set %s %d", tune.Name, tune.SavedValue()))
		}
	}

	return lines, nil
}

func (savedTunes) reset(r *restoration) error { return r.table.ResetTunes() }

func (savedTunes) read(_ *Saved, words []string) (func(*restoration) error, error) {
	if len(words) != 3 || words[0] != "set" {
		return nil, errors.New("expected tune set NAME VALUE")
	}
	tune, err := datapath.ParseTune(words[1], words[2])
	return func(r *restoration) error { return r.table.SetTunes(tune) }, err
}

package rules

import (
	"errors"
	"fmt"
	"io"
	"net/netip"

	"github.com/spf13/pflag"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/lvs"
)

// savedMarks is the section of the "drover save" text for the rules that set firewall marks.
type savedMarks struct{}

func (savedMarks) command() string { return "mark" }
func (savedMarks) title() string   { return "Rules that mark packets, in their order" }

func (savedMarks) lines(t savedTable) ([]string, error) {
	rules, err := t.Marks()
	var lines []string
	for _, r := range rules {
		lines = append(lines, "add "+FormatMark(r))
	}
	return lines, err
}

func (savedMarks) reset(r *restoration) error {
	r.after = append(r.after, func() error { return r.table.SetMarks(r.marks) })
	return nil
}

func (savedMarks) read(s *Saved, words []string) (func(*restoration) error, error) {
	if len(words) == 0 || words[0] != "add" {
		return nil, errors.New("expected mark add --mark N, and what it matches")
	}

	var f MarkFlags
	set := pflag.NewFlagSet("mark add", pflag.ContinueOnError)
	set.SetOutput(io.Discard)
	f.AddTo(set)

	if err := set.Parse(words[1:]); err != nil {
		return nil, err
	}

	if set.NArg() > 0 {
		return nil, fmt.Errorf("%q: expected only flags of mark add", set.Arg(0))
	}

	rule, err := f.Rule()
	if err != nil {
		return nil, err
	}

	s.interfaces[rule.Interface] = true
	return func(r *restoration) error {
		r.marks = append(r.marks, rule)
		return r.table.CheckMarks(r.marks)
	}, countUpTo(&s.marks, datapath.MaxMarkRules, "mark rules")
}

// savedStandby is the section of the "drover save" text for the VIPs that another director holds.
type savedStandby struct{}

func (savedStandby) command() string { return "datapath" }
func (savedStandby) title() string   { return "VIPs that another director has" }

func (savedStandby) lines(t savedTable) ([]string, error) {
	vips, err := t.Standby()
	var lines []string
	for _, vip := range vips {
		lines = append(lines, "vip "+vip.String()+" "+VIPStandby)
	}
	return lines, err
}

func (savedStandby) reset(r *restoration) error {
	if err := r.table.CheckStandby(); err != nil && len(r.saved.standby) > 0 {
		return err
	}

	r.after = append(r.after, func() error {
		now, err := r.table.Standby()
		if err != nil {
			return err
		}

		for _, vip := range now {
			if err := r.table.SetStandby(vip, false); err != nil {
				return err
			}
		}

		for vip := range r.saved.standby {
			if err := r.table.SetStandby(vip, true); err != nil {
				return err
			}
		}

		return nil
	})

	return nil
}

func (savedStandby) read(s *Saved, words []string) (func(*restoration) error, error) {
	if len(words) != 3 || words[0] != "vip" || words[2] != VIPStandby {
		return nil, errors.New("expected datapath vip VIP standby")
	}

	vip, err := netip.ParseAddr(words[1])
	if err != nil || vip.Zone() != "" {
		return nil, fmt.Errorf("%q: expected an IPv4 or IPv6 address", words[1])
	}

	s.standby[vip.Unmap()] = true
	if len(s.standby) > lvs.MaxServices {
		return nil, fmt.Errorf("too many VIPs on standby: expected at most %d", lvs.MaxServices)
	}

	return nil, nil
}

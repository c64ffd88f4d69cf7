//go:build kernel61

package kernel

import (
	"fmt"
	"math"
	"os"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/lvs"
)

// nftMarks is where the kernel's mark rules are: it has none besides.
const nftMarks = "add table inet marks\nadd chain inet marks pre { type filter hook prerouting priority mangle; }\n"

// set adds a mark rule to both directors, or changes a tune or an MTU in both.
func (p *pair) set(s *setting) error {
	p.settings = append(p.settings, s)
	if s.place != "" {
		return p.setMTU(s.place, s.mtu)
	}
	if s.tune != "" {
		return p.tune(s.tune, s.value)
	}

	family := "ip"
	if s.vips.Addr().Is6() {
		family = "ip6"
	}

	rule := fmt.Sprintf("add rule inet marks pre %s daddr %s %s dport %d meta mark set %s\n",
		family, s.vips, s.protocol, s.port, s.value)
	if err := p.kernel.must("nft", []string{"-f", "-"}, nftMarks+rule); err != nil {
		return err
	}

	mark, err := strconv.ParseUint(s.value, 10, 32)
	if err != nil {
		return err
	}

	protocols := map[string]lvs.Protocol{"tcp": lvs.TCP, "udp": lvs.UDP, "sctp": lvs.SCTP}
	return p.drover.change(func(t *datapath.Table) error {
		all, err := t.Marks()
		if err != nil {
			return err
		}

		return t.SetMarks(append(all, lvs.MarkRule{
			Value: uint32(mark), Mask: math.MaxUint32, Protocol: protocols[s.protocol],
			Destination: s.vips, Ports: lvs.PortRange{First: s.port, Last: s.port},
		}))
	})
}

func (p *pair) tune(name, value string) error {
	err := p.kernel.run(func() error { return os.WriteFile("/proc/sys/net/ipv4/vs/"+name, []byte(value), 0o644) })
	if err != nil {
		return err
	}

	tune, err := datapath.ParseTune(name, value)
	if err != nil {
		return err
	}

	return p.drover.change(func(t *datapath.Table) error { return t.SetTunes(tune) })
}

// unset takes back what set has set.
func (p *pair) unset() error {
	marked := false
	for _, s := range p.settings {
		var err error
		switch {
		case s.place != "":
			err = p.setMTU(s.place, 0)
		case s.tune != "":
			err = p.tune(s.tune, tuneDefaults[s.tune])
		default:
			marked = true
		}

		if err != nil {
			return err
		}
	}

	p.settings = nil
	if !marked {
		return nil
	}

	return firstError(p.kernel.must("nft", []string{"flush", "ruleset"}, ""),
		p.drover.change(func(t *datapath.Table) error { return t.SetMarks(nil) }))
}

// must runs a program that is to say nothing.
func (d *director) must(program string, args []string, stdin string) error {
	var got result
	err := d.run(func() (err error) {
		got, err = d.command(program, args, stdin)
		return err
	})
	if err == nil && (got.Status != 0 || got.Stderr != "") {
		err = fmt.Errorf("%s: %s %s: %+v", d.name, program, strings.Join(args, " "), got)
	}

	return err
}

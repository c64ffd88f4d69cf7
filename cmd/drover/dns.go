package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// newDNSCommand returns `drover dns`, which shows the zone that the running director serves.
func newDNSCommand(env *environment) *cobra.Command {
	var wide bool
	cmd := &cobra.Command{
		Use:   "dns",
		Short: "Show the DNS zone: which sites each name leads to, and why",
		Args:  noArgs,
	}
	cmd.Flags().BoolVar(&wide, "wide", false, "never wrap a line (default in a pipe)")
	return withSnapshot(env, cmd, func(s *status.Snapshot) any { return s.Zone }, func(_ *printer, s *status.Snapshot) error {
		out := newScreen(env, cmd, wide)
		if s.Zone == nil {
			out.line(cell{text: "The configuration has no dns_zone that can be used"})
			return out.err
		}
		showZone(out, s)
		showZoneNames(out, s.Zone)
		return out.err
	})
}

var (
	siteStyles    = map[string]style{status.SiteUp: green, status.SiteDown: red, status.SiteDisabled: yellow}
	listenerNotes = map[string]cell{
		status.ListenerStandby: {text: "stands by: this director does not hold the VIP", style: faint},
		status.ListenerAbsent:  {text: "this host lacks the address", style: yellow},
	}
)

// showZone prints a zone's addresses and sites, if there is one.
func showZone(out *screen, s *status.Snapshot) {
	z := s.Zone
	if z == nil {
		return
	}
	out.gap()
	out.line(cell{text: "Zone " + z.Name, style: bold}, cell{text: fmt.Sprintf("TTL %ds", z.TTL)})
	if len(z.Listeners) == 0 {
		out.line(cell{text: "Nothing is answered until each check has a result.", style: yellow})
	} else if !z.Waiting.IsZero() {
		out.line(cell{text: "The reloaded zone takes effect when each new check has a result.", style: yellow})
	}
	for _, l := range z.Listeners {
		note := listenerNotes[l.State]
		if l.Error != "" {
			note = cell{text: "failed: " + l.Error, style: red}
		}
		out.put(cell{text: "listen " + l.Address.String()}, 2, 4)
		out.putNext(note, 4)
		out.endLine()
	}
	rows := [][]cell{header("SITE", "STATE", "SINCE", "ADDRESSES", "")}
	for i := range z.Sites {
		site := &z.Sites[i]
		rows = append(rows, []cell{
			{text: site.Name},
			{text: site.State, style: siteStyles[site.State]},
			{text: since(s.At, site.Since)},
			{text: strings.Trim(fmt.Sprint(site.Addresses), "[]")},
			{text: site.Reason, style: siteStyles[site.State]},
		})
	}
	out.table(rows, 2)
}

func showZoneNames(out *screen, z *status.Zone) {
	if len(z.Names) == 0 {
		return
	}
	rows := [][]cell{header("NAME", "POLICY", "SITES", "ANSWERS", "")}
	for _, n := range z.Names {
		note := cell{style: red}
		if n.AllDown {
			note.text = "no site is up"
		}
		rows = append(rows, []cell{{text: n.Name}, {text: n.Policy}, {text: strings.Join(n.Sites, " ")}, {text: strings.Join(n.Answers, " ")}, note})
	}
	out.gap()
	out.table(rows, 1)
}

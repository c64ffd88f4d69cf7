package failovercmd

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// newDNSCommand returns `drover dns`, which shows the zone that the running director serves.
func newDNSCommand(env *ui.Env) *cobra.Command {
	var wide bool
	cmd := &cobra.Command{
		Use:   "dns",
		Short: "Show the DNS zone: which sites each name leads to, and why",
		Args:  usage.NoArgs,
	}

	cmd.Flags().BoolVar(&wide, "wide", false, "never wrap a line (default in a pipe)")
	zoneOf := func(s *status.Snapshot) any { return s.Zone }
	return withSnapshot(env, cmd, zoneOf, func(_ *ui.Printer, s *status.Snapshot) error {
		out := ui.NewScreen(env, cmd, wide)
		if s.Zone == nil {
			out.Line(ui.Cell{Text: "The configuration has no dns_zone that can be used"})
			return out.Err
		}

		ShowZone(out, s)
		showZoneNames(out, s.Zone)
		return out.Err
	})
}

var (
	siteStyles = map[string]ui.Style{
		status.SiteUp:       ui.Green,
		status.SiteDown:     ui.Red,
		status.SiteDisabled: ui.Yellow,
	}
	listenerNotes = map[string]ui.Cell{
		status.ListenerStandby: {Text: "stands by: this director does not hold the VIP", Style: ui.Faint},
		status.ListenerAbsent:  {Text: "this host lacks the address", Style: ui.Yellow},
	}
)

// ShowZone prints a zone's addresses and sites, if there is one.
func ShowZone(out *ui.Screen, s *status.Snapshot) {
	z := s.Zone
	if z == nil {
		return
	}

	out.Gap()
	out.Line(ui.Cell{Text: "Zone " + z.Name, Style: ui.Bold}, ui.Cell{Text: fmt.Sprintf("TTL %ds", z.TTL)})

	if len(z.Listeners) == 0 {
		out.Line(ui.Cell{Text: "Nothing is answered until each check has a result.", Style: ui.Yellow})
	} else if !z.Waiting.IsZero() {
		out.Line(ui.Cell{Text: "The reloaded zone takes effect when each new check has a result.", Style: ui.Yellow})
	}

	for _, l := range z.Listeners {
		note := listenerNotes[l.State]
		if l.Error != "" {
			note = ui.Cell{Text: "failed: " + l.Error, Style: ui.Red}
		}

		out.Put(ui.Cell{Text: "listen " + l.Address.String()}, 2, 4)
		out.PutNext(note, 4)
		out.EndLine()
	}

	rows := [][]ui.Cell{ui.Header("SITE", "STATE", "SINCE", "ADDRESSES", "")}
	for i := range z.Sites {
		site := &z.Sites[i]
		rows = append(rows, []ui.Cell{
			{Text: site.Name},
			{Text: site.State, Style: siteStyles[site.State]},
			{Text: human.Ago(s.At, site.Since)},
			{Text: strings.Trim(fmt.Sprint(site.Addresses), "[]")},
			{Text: site.Reason, Style: siteStyles[site.State]},
		})
	}

	out.Table(rows, 2)
}

func showZoneNames(out *ui.Screen, z *status.Zone) {
	if len(z.Names) == 0 {
		return
	}

	rows := [][]ui.Cell{ui.Header("NAME", "POLICY", "SITES", "ANSWERS", "")}
	for _, n := range z.Names {
		note := ui.Cell{Style: ui.Red}
		if n.AllDown {
			note.Text = "no site is up"
		}

		rows = append(rows, []ui.Cell{
			{Text: n.Name},
			{Text: n.Policy},
			{Text: strings.Join(n.Sites, " ")},
			{Text: strings.Join(n.Answers, " ")},
			note,
		})
	}

	out.Gap()
	out.Table(rows, 1)
}

package labcmd

import (
	"cmp"
	"fmt"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/demo"
)

// demoScreen prints a demo's events. On a terminal, the last line shows what the demo is waiting for, until the next
// event replaces it.
type demoScreen struct {
	*ui.Printer
	canRedraw bool
	waiting   bool  // the last line is a waiting line
	failed    error // the first write that failed
	scenes    int
	checks    int    // in this scene
	node      string // of the last command
}

func newDemoScreen(env *ui.Env) *demoScreen {
	return &demoScreen{Printer: ui.NewPrinter(env), canRedraw: env.CanRedraw(env.Stdout)}
}

func (s *demoScreen) show(event demo.Event) {
	if w, ok := event.(demo.Waiting); ok {
		s.wait(w)
		return
	}

	s.clear()

	switch e := event.(type) {
	case demo.Scene:
		s.scene(e.Lab)
	case demo.Heading:
		s.node = ""
		s.title(string(e) + "\n" + strings.Repeat("─", len(e)))
	case demo.Text:
		s.write("%s", e)
	case demo.Table:
		s.observations(e)
	case demo.Command:
		s.command(e)
	case demo.Answers:
		s.answers(e)
	case demo.Crossing:
		s.crossing(e)
	case demo.Sightings:
		s.sightings(e)
	case demo.Outage:
		s.outage(e)
	case demo.Check:
		s.check(e)
	}
}

func (s *demoScreen) write(format string, args ...any) {
	s.failed = cmp.Or(s.failed, s.Printf(format, args...))
}

func (s *demoScreen) rows(rows [][]ui.Cell) { s.failed = cmp.Or(s.failed, s.Table(rows)) }

func (s *demoScreen) wait(w demo.Waiting) {
	if !s.canRedraw {
		return
	}

	text := w.Text + " ..."
	if w.Of > 0 {
		text = fmt.Sprintf("%s %d of %d", w.Text, w.Done+1, w.Of)
	}

	s.write("\r\x1b[K  %s", s.Styled(ui.Faint, text)) // EL, erase to the end of the line (ECMA-48, Section 8.3.41)
	s.waiting = true
}

// clear erases the terminal's last line if that shows what the demo is waiting for.
func (s *demoScreen) clear() {
	if s.waiting {
		s.write("\r\x1b[K")
	}
	s.waiting = false
}

// title prints a heading with a blank line before it.
func (s *demoScreen) title(text string) { s.write("\n%s\n", s.Styled(ui.Bold, text)) }

func (s *demoScreen) scene(l lab.Status) {
	s.scenes++
	s.checks = 0
	s.node = ""

	if s.scenes > 1 {
		s.write("\n\n")
	}

	title := "Direct routing"
	text := []string{
		"The director gives a client's packet the MAC address of a real server, and",
		"leaves the IP addresses alone. The servers hold the VIP too, silently, and",
		"answer the client themselves.",
	}

	switch l.Mode {
	case lab.TUN:
		title = "Tunnelling"
		text = []string{
			"The director sends a client's packet to a real server inside another packet, so",
			"the server may be anywhere that IP leads to. It takes the packet out, and",
			"answers the client itself: it holds the VIP too, silently.",
		}
	case lab.FNAT:
		title = "FULLNAT"
		text = []string{
			"The director replaces both addresses of a client's packet, so the server sees a",
			"request from the director, and answers it. The servers need no change, and may",
			"be anywhere that IP leads to.",
		}
	case lab.NAT:
		title = "NAT"
		text = []string{
			"The director gives a client's packet the address and port of a real server, and",
			"the reply the VIP's again. The servers' way to the clients is through the",
			"director.",
		}
	}

	s.write("%s\n", s.Styled(ui.Bold, title+"\n"+strings.Repeat("─", len(title))))
	s.write("%s\n\n", strings.Join(text, "\n"))

	for _, line := range picture(l) {
		s.write("  %s\n", line)
	}
}

// picture draws the nodes and the cables between them.
func picture(l lab.Status) []string {
	family := lab.V4
	if l.Family == lab.V6 {
		family = lab.V6
	}

	addr := func(node string) netip.Addr { return l.Addr(node, family) }
	active := lab.Director
	if l.Directors > 1 {
		active = lab.Directors[0]
	}

	vip := fmt.Sprintf("%v, VIP %v", addr(active), l.VIP(family))
	silent := ""
	director := fmt.Sprintf("%-9s %s", active, vip)
	var lines, ends []string
	stem := "client ─── router ─"
	switch l.Mode {
	case lab.NAT:
		stem += "── director ─"
	case lab.TUN, lab.FNAT: // the servers are on another network than the director
		lines = []string{stem + "┬─── " + director}
		if l.Mode == lab.TUN {
			silent = ", VIP on lo"
		}
		stem = strings.Repeat(" ", len([]rune(stem))) + "└─"
	default:
		ends = []string{director}
		silent = ", VIP on lo"
		if l.Directors > 1 {
			ends = append(ends, fmt.Sprintf("%-9s %v, VIP if %s fails",
				lab.Directors[1], addr(lab.Directors[1]), active))
		}
	}

	for _, rs := range lab.Servers {
		ends = append(ends, fmt.Sprintf("%-9s %v%s", rs, addr(rs), silent))
	}

	for i, end := range ends {
		branch := "├─ "
		switch i {
		case 0:
			branch = "┬─ "
		case len(ends) - 1:
			branch = "└─ "
		}

		lines = append(lines, stem+branch+end)
		stem = strings.Repeat(" ", len([]rune(stem)))
	}

	lines = append(lines, "client "+addr(lab.Client).String())
	if l.Mode == lab.NAT {
		lines = append(lines, "director "+vip)
	}

	return lines
}

// command prints a command and its output, after a blank line if the node has changed.
func (s *demoScreen) command(c demo.Command) {
	if c.Node != s.node {
		s.write("\n")
	}

	s.node = c.Node
	s.write("%s %s\n", s.Styled(ui.Faint, c.Node+"#"), s.Styled(ui.Bold, c.Line))

	for line := range strings.Lines(c.Output) {
		s.write("%s\n", strings.TrimRight(line, " \n"))
	}
}

func (s *demoScreen) observations(t demo.Table) {
	s.node = ""

	rows := [][]ui.Cell{ui.Header(t.Columns...)}
	for _, texts := range t.Rows {
		var row []ui.Cell
		for _, text := range texts {
			row = append(row, ui.Cell{Text: text})
		}
		rows = append(rows, row)
	}

	s.rows(rows)
}

// answers draws a bar chart of the answers from each server.
func (s *demoScreen) answers(a demo.Answers) {
	s.title("Who answered when asked " + strconv.Itoa(a.Requests) + " times")

	rows := [][]ui.Cell{ui.Header("server", "#weight", "#answers")}
	for _, share := range a.Servers {
		rows = append(rows, []ui.Cell{
			{Text: share.Server},
			ui.NumberCell(uint64(share.Weight)), ui.NumberCell(uint64(share.Answers)),
			{Text: strings.Repeat("■", share.Answers), Style: ui.Green},
		})
	}

	s.rows(rows)
}

// crossing prints a packet before and after the director, side by side.
func (s *demoScreen) crossing(c demo.Crossing) {
	s.title(c.Packet)

	rows := [][]ui.Cell{ui.Header("field", c.Before, c.After)}
	for _, r := range c.Rows {
		rows = append(rows, crossingRow(r))
	}

	other := "the same"
	if c.RestChanged {
		other = "not the same"
	}

	rest := demo.CrossingRow{
		Field:   "all else",
		Before:  fmt.Sprintf("%d bytes", c.Rest),
		After:   other,
		Changed: c.RestChanged,
	}

	s.rows(append(rows, crossingRow(rest)))
}

func crossingRow(r demo.CrossingRow) []ui.Cell {
	if !r.Changed {
		return []ui.Cell{
			{Text: r.Field, Style: ui.Faint},
			{Text: r.Before, Style: ui.Faint},
			{Text: r.After, Style: ui.Faint},
		}
	}

	what := "changed"
	if r.Before == "" {
		what = "added"
	}

	return []ui.Cell{{Text: r.Field}, {Text: r.Before}, {Text: r.After, Style: ui.Yellow}, {Text: what, Style: ui.Yellow}}
}

func (s *demoScreen) sightings(e demo.Sightings) {
	s.title("Where packets from " + e.Source + " were seen")

	rows := [][]ui.Cell{ui.Header("port of", "#packets")}
	for _, port := range e.Ports {
		row := []ui.Cell{{Text: port.Node}, ui.NumberCell(uint64(port.Packets))}
		if port.Node == lab.Director && port.Packets == 0 {
			row = append(row, ui.Cell{Text: "none: the replies pass it by", Style: ui.Green})
		}
		rows = append(rows, row)
	}

	s.rows(rows)
}

// outage prints what the clients saw during a failure.
func (s *demoScreen) outage(o demo.Outage) {
	s.title("What the clients saw when " + o.What)
	in := func(bad int) ui.Style {
		if bad > 0 {
			return ui.Red
		}
		return ui.Green
	}

	seconds := func(d time.Duration) string { return fmt.Sprintf("%.2f s", d.Seconds()) }
	s.rows([][]ui.Cell{
		{
			{Text: "new connections", Style: ui.Faint},
			{Text: strconv.Itoa(o.Requests)},
			{Text: fmt.Sprintf("%d failed", o.Failed), Style: in(o.Failed)},
			{Text: "longest without an answer " + seconds(o.Silence), Style: ui.Faint},
		},
		{
			{Text: "open transfers", Style: ui.Faint},
			{Text: strconv.Itoa(o.Open)},
			{Text: fmt.Sprintf("%d broken", o.Broken), Style: in(o.Broken)},
			{Text: "longest standstill " + seconds(o.Longest), Style: ui.Faint},
		},
	})
}

func (s *demoScreen) check(c demo.Check) {
	if s.checks == 0 {
		s.title("Checks")
	}

	s.checks++

	mark := s.Styled(ui.Green, "ok")
	if !c.OK {
		mark = s.Styled(ui.Red, "FAILED")
	}

	s.write("  %s  %-42s  %s\n", mark, c.Name, s.Styled(ui.Faint, c.Detail))
}

// close prints the summary, and how to use the labs that are still up.
func (s *demoScreen) close(results []demo.Result, took time.Duration) error {
	all := 0
	failed := len(failedChecks(results))

	for _, result := range results {
		all += len(result.Checks)
	}

	outcome := s.Styled(ui.Green, fmt.Sprintf("All %d checks hold.", all))
	if failed > 0 {
		outcome = s.Styled(ui.Red, fmt.Sprintf("%d of %d checks failed.", failed, all))
	}

	s.write("\n%s %s\n", outcome, s.Styled(ui.Faint, fmt.Sprintf("It took %.1f s.", took.Seconds())))
	for _, result := range results {
		if result.Kept {
			s.kept(result)
		}
	}

	return s.failed
}

func (s *demoScreen) kept(r demo.Result) {
	s.title(fmt.Sprintf("Lab %q is still up", r.Lab))

	for _, line := range []string{
		"lab status --name " + r.Lab,
		"lab exec --name " + r.Lab + " director -- ipvsadm -Ln",
		"lab curl --name " + r.Lab + " --count 6",
		"lab down --name " + r.Lab,
	} {
		s.write("  %s %s\n", os.Args[0], line)
	}
}

package labcmd

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/demo"
	"github.com/drover-lvs/drover/internal/lab/lamp"
)

// lampScreen prints the LAMP demo: how the site is built, and then each event, such as a failure,
// with what visitors saw.
type lampScreen struct{ *demoScreen }

// build sets up the site, printing a line for each finished stage and then a diagram.
func (s *lampScreen) build(ctx context.Context, c lamp.Config) (lamp.Site, error) {
	var stage string
	var began time.Time
	finish := func() {
		s.clear()
		s.write("  %-52s %s\n", stage, s.Styled(ui.Faint, fmt.Sprintf("%5.1f s", time.Since(began).Seconds())))
	}

	site, err := lamp.Up(ctx, c, func(next string) {
		switch {
		case stage != "":
			finish()
		case c.Bare:
			s.heading("Bare Debian machines")
		default:
			s.heading("A LAMP site, built with the commands of docs/guide/lamp.md")
		}

		stage = next
		began = time.Now()
		s.wait(demo.Waiting{Text: stage})
	})

	s.clear()
	if err == nil {
		finish()
	}
	if err == nil && !c.Bare {
		s.site(site)
	}

	return site, err
}

func (s *lampScreen) heading(title string) {
	s.write("%s\n%s\n", s.Styled(ui.Bold, title), s.Styled(ui.Bold, strings.Repeat("─", len(title))))
}

func (s *lampScreen) site(site lamp.Site) {
	nodes := site.Machines()[1:]
	stem := "\n  client ─ router ─┬─"
	for i, node := range nodes {
		var runs []string
		if slices.Contains(site.Config.LAMP.DirectorNodes(), node) {
			runs = append(runs, "director, DNS")
		}
		if slices.Contains(lab.Servers, node) {
			runs = append(runs, string(site.Config.Server)+", PHP, MariaDB")
		}

		s.write("%s %-9s %-11v %s\n",
			stem, node, site.Topology.Addr(node, lab.V4), s.Styled(ui.Faint, strings.Join(runs, ", ")))
		stem = "                   ├─"
		if i == len(nodes)-2 {
			stem = "                   └─"
		}
	}

	vips := site.Topology.VIPs
	s.write("  VIPs: %v web, %v database writer, %v readers\n", vips[0], vips[1], vips[2])
}

func (s *lampScreen) hints(site lamp.Site) {
	s.title(fmt.Sprintf("Lab %q is up. Try:", site.Config.Name))

	name := " --name " + site.Config.Name
	if site.Config.Name == "lab" {
		name = ""
	}

	for _, line := range []string{
		"exec" + name + " client -- curl shop.example.test",
		"exec" + name + " " + site.Config.LAMP.DirectorNodes()[0] + " -- drover status",
		"exec" + name + " rs1 -- drover mariadb status",
		"exec" + name + " rs1 -- bash",
		"down" + name,
	} {
		s.write("  %s lab %s\n", os.Args[0], line)
	}

	if site.Config.LAMP.App == lab.WordPress {
		s.write("\nWordPress     %s (open it in your browser to install)\n", site.SiteURL())
	} else {
		s.write("\nShop          %s (open it in your browser)\n", site.SiteURL())
	}
}

func (s *lampScreen) Begin(title, story string) {
	s.clear()
	s.scenes++
	s.node = ""
	s.write("\n\n")
	s.heading(fmt.Sprintf("%d. %s", s.scenes, title))
	s.write("%s\n", story)
}

func (s *lampScreen) Show(e demo.Event) { s.show(e) }

func (s *lampScreen) End(scene lamp.Scene) {
	s.clear()
	s.node = ""
	s.title(fmt.Sprintf("After %s %s. Visitors saw:", lampTime(scene.Took), scene.Outcome))
	s.timeline(scene)
}

func (s *lampScreen) summary(r lamp.Report, took time.Duration) error {
	s.write("\n\n")
	s.heading("What visitors saw")

	rows := [][]ui.Cell{ui.Header("scene", "#took", "#requests", "#failed", "#median", "#slowest")}
	timed := func(d time.Duration) ui.Cell { return ui.Cell{Text: lampTime(d), Right: true} }
	for _, scene := range r.Scenes {
		t := lamp.Count(scene.Requests)
		failed := ui.NumberCell(uint64(t.Failed))
		failed.Style = ui.Green
		if t.Failed > 0 {
			failed.Style = ui.Red
		}

		rows = append(rows, []ui.Cell{
			{Text: scene.Title},
			timed(scene.Took),
			ui.NumberCell(uint64(t.Requests)),
			failed,
			timed(t.Median),
			timed(t.Slowest),
		})
	}

	s.rows(rows)
	for _, c := range r.Checks {
		s.show(c)
	}

	return s.close([]demo.Result{{Checks: r.Checks}}, took)
}

func lampTime(d time.Duration) string {
	if d < time.Second {
		return fmt.Sprintf("%d ms", d.Milliseconds())
	}
	return fmt.Sprintf("%.1f s", d.Seconds())
}

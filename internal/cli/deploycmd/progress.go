package deploycmd

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/deploy/plan"
)

// A deployProgress prints a line for each task that has ended. A terminal also gets a last line, which is redrawn,
// with the tasks that are running. Anything else gets a line for a task that takes long.
type deployProgress struct {
	p *ui.Printer
	// brief leaves out the tasks that go well, apart from their output. An undo is always shown.
	brief bool

	mu      sync.Mutex // protects the fields below, and the printer
	phase   string
	output  string // the last that showOutput has printed
	running []runningTask
	changed int
}

type runningTask struct {
	plan.Event
	began     time.Time
	mentioned bool
}

// start keeps the display current until stop is called.
func (d *deployProgress) start() (stop func()) {
	done := make(chan struct{})
	var ticking sync.WaitGroup
	ticking.Go(func() {
		for ticks := time.Tick(time.Second); ; {
			select {
			case <-done:
				return
			case <-ticks:
				d.mu.Lock()
				d.showRunning()
				d.mu.Unlock()
			}
		}
	})

	return func() {
		close(done)
		ticking.Wait()
		d.erase()
	}
}

func (d *deployProgress) erase() {
	if d.p.Color {
		_ = d.p.Printf("\r\x1b[K")
	}
}

func (d *deployProgress) show(e plan.Event) {
	d.mu.Lock()
	defer d.mu.Unlock()
	defer d.showRunning()

	d.erase()
	d.running = slices.DeleteFunc(d.running, func(t runningTask) bool { return t.Machine == e.Machine })

	word := "ok     "
	colour := ui.Plain
	switch e.Outcome {
	case plan.Started:
		d.running = append(d.running, runningTask{Event: e, began: time.Now()})
	case plan.Failed:
		word = "failed "
		colour = ui.Red
	case plan.Changed:
		word = "done   "
		d.changed++
	}

	if d.brief && e.Outcome != plan.Failed && e.Phase != plan.UndoTitle {
		d.showOutput(e)
		return
	}

	if e.Phase != d.phase {
		d.phase = e.Phase
		_ = d.p.Printf("\n%s\n", d.p.Styled(ui.Bold, e.Phase))
	}
	if e.Outcome == plan.Started {
		return
	}

	d.line(colour, word, e, " ("+human.Elapsed(e.Took)+")")
	for line := range strings.Lines(e.Output) {
		_ = d.p.Paragraph(ui.Plain, "           "+strings.TrimRight(line, "\n"), "")
	}
}

// showOutput prints a task's output without a heading, unless another machine's task has just printed the same.
func (d *deployProgress) showOutput(e plan.Event) {
	if e.Output == "" || e.Output == d.output {
		return
	}
	if d.output == "" {
		_ = d.p.Printf("\n")
	}

	d.output = e.Output
	if e.HasDetails {
		e.Output, _, _ = strings.Cut(e.Output, "\n")
	}

	for line := range strings.Lines(e.Output) {
		if line = strings.TrimRight(line, "\n"); line != "" {
			_ = d.p.Paragraph(ui.Plain, line, "  ")
		}
	}
}

func (d *deployProgress) line(colour ui.Style, word string, e plan.Event, end string) {
	if e.Machine != plan.Local {
		e.Title = e.Machine + ": " + e.Title
	}
	_ = d.p.Paragraph(colour, "  "+word+" "+e.Title+end, "         ")
}

func (d *deployProgress) showRunning() {
	var machines []string
	for i, t := range d.running {
		if t.Title == d.running[0].Title {
			machines = append(machines, t.Machine)
		}

		if !d.p.Color && !t.mentioned && time.Since(t.began) >= ui.ProgressInterval {
			d.running[i].mentioned = true
			d.line(ui.Plain, "running", t.Event, "")
		}
	}

	if d.p.Color && len(machines) > 0 {
		first := d.running[0]
		text := fmt.Sprintf("  %-7s %s: %s",
			fmt.Sprintf("%d s", int(time.Since(first.began).Seconds())), strings.Join(machines, ", "), first.Title)
		_ = d.p.Printf("\r%s\x1b[K", d.p.Styled(ui.Faint, fmt.Sprintf("%.79s", text)))
	}
}

// Package daemon runs the parts of a daemon: each has its own settings, goroutine and status. Starting, stopping,
// reloading, events, the socket for commands and the supervisor's watchdog are the same for all. A Daemon runs an
// agent's parts, and a Director runs a director's parts.
package daemon

import (
	"context"
	"fmt"
	"log/slog"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/control"
)

// A Part is one job of a daemon, with settings of type C.
//
// It may also implement Router to serve API routes, prometheus.Collector to export metrics, or
// Remover to undo its set-up.
type Part[C any] interface {
	// Set receives the settings: before Run, and again at each reload that changes them. It returns at once.
	Set(settings C)
	// Run does the job until ctx ends. If it returns earlier, its error is shown and it is restarted after a pause.
	Run(ctx context.Context) error
	// Status returns the job's state, to be encoded as JSON. It must not block, or the part counts as stuck.
	Status() any
}

// A Router is a part that serves API routes, such as "POST /v1/files/sync". Requests may arrive while the part's Run is
// not running.
type Router interface{ Routes() []control.Route }

// A Remover is a part that undoes what it set up, once its block is no longer in the configuration. A daemon that
// merely stops leaves everything as it is.
type Remover interface{ Remove() error }

// A Host is what a part gets from the daemon that it runs in.
type Host struct {
	Log   *slog.Logger
	State string      // the part's state folder; it exists, and only root can read it
	Emit  func(Event) // logs an event, stores it, and passes it to the notify program
	// Snapshot asks every part for its status. Never call it from Set or Status.
	Snapshot func() Snapshot
	// Settings returns the settings that a part runs with, or nil. Never call it from Set or Status.
	Settings func(part string) any
	// InForce reports whether a part has had settings, and has not been removed since. Its block may be broken today.
	InForce func(part string) bool
	// Part returns another part, or nil. The caller declares the small interface that it needs from it.
	Part func(name string) any
	// Audit records a change that did not come through the daemon's socket.
	Audit func(control.Change)
}

// A Kind describes a part that an agent can run: its block in the configuration, and its constructor.
type Kind struct {
	Name    string // the keyword of its block
	Alias   string // another keyword for the same block, or empty
	Help    string // one sentence without its full stop
	Entries []keyword.Entry
	read    func([]syntax.Statement) (settings any, findings []syntax.Finding)
	make    func(Host) part
}

// part is a Part with the type of its settings erased, so that different parts fit into one list.
type part interface {
	Run(ctx context.Context) error
	Status() any
	set(settings any)
	self() any
}

type typed[C any] struct{ Part[C] }

func (t typed[C]) set(settings any) { t.Set(settings.(C)) }
func (t typed[C]) self() any        { return t.Part }

// NewKind returns the description of a part that an agent can run. The function defaults returns
// the settings of an empty block. The function check, which may be nil, completes and validates the
// settings; its error is shown at the block's line.
func NewKind[C any](name, help string, table keyword.Table[C], defaults func() C, check func(*C) error, start func(Host) Part[C]) Kind {
	return Kind{
		Name:    name,
		Help:    help,
		Entries: table.Entries(),
		read: func(statements []syntax.Statement) (any, []syntax.Finding) {
			settings := defaults()
			lines, findings := merge(statements)
			findings = append(findings, table.Read(&settings, lines)...)
			if check != nil && len(keyword.Errors(findings)) == 0 {
				if err := check(&settings); err != nil {
					findings = append(findings, syntax.Finding{
						At:       statements[0].At,
						Severity: syntax.Error,
						Keyword:  name,
						Reason:   err.Error(),
					})
				}
			}

			return settings, findings
		},
		make: func(h Host) part { return typed[C]{start(h)} },
	}
}

// merge joins the lines of several blocks with the same name. An included file or an "@ID" line may extend a block that
// way. A plain second block in the same file gets a warning, because it looks like a second job and is none.
func merge(blocks []syntax.Statement) (lines []syntax.Statement, warnings []syntax.Finding) {
	first := map[string]int{} // the line of each file's first block
	for i := range blocks {
		b := &blocks[i]
		lines = append(lines, b.Block...)

		if line, seen := first[b.At.File]; !seen {
			first[b.At.File] = b.At.Line
		} else if !b.Conditional {
			warnings = append(warnings, b.Advise(fmt.Sprintf("it is merged with the block in line %d: write them as one", line)))
		}
	}

	return lines, warnings
}

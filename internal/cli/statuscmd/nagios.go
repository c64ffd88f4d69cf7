package statuscmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/view"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/api"
)

// checkTimeout is how long --check and --nagios wait for an answer. NRPE ends a plugin after 10 s.
const checkTimeout = 9 * time.Second

// The exit statuses of the Monitoring Plugins guidelines.
const (
	nagiosOK = iota
	nagiosWarning
	nagiosCritical
	nagiosUnknown
)

var nagiosStates = [...]string{"OK", "WARNING", "CRITICAL", "UNKNOWN"}

// A machineStatus holds the answers of this machine's director and proxies.
type machineStatus struct {
	snapshot *status.Snapshot
	err      error // of the director
	proxies  []local.Proxy
}

// fetchMachineStatus asks the director and the proxies in parallel, so that one that hangs leaves time for the others.
func fetchMachineStatus(ctx context.Context) (m machineStatus) {
	proxies := make(chan []local.Proxy)
	go func() { proxies <- local.Proxies(ctx) }()

	m.snapshot, m.err = local.DirectorStatus(ctx)
	if errors.Is(m.err, context.DeadlineExceeded) {
		m.err = fmt.Errorf("the director has not answered within %v", checkTimeout)
	}

	m.proxies = <-proxies
	return m
}

// verdict returns the joint verdict, or an error if one of the daemons does not answer. A proxy needs no director.
func (m machineStatus) verdict() (status.Verdict, error) {
	s := status.Snapshot{}
	if m.err == nil {
		s = *m.snapshot
	} else if len(m.proxies) == 0 || !errors.Is(m.err, api.ErrNotRunning) {
		return status.Verdict{}, m.err
	}

	for _, p := range m.proxies {
		if p.Err != nil {
			return status.Verdict{}, p.Err
		}
	}

	return view.WithProxies(&s, m.proxies).Verdict, nil
}

// check returns an error that exits with status 1, unless all have answered and have nothing worse than a notice.
func (m machineStatus) check() error {
	if v, err := m.verdict(); err != nil || nagiosState(v.Level) != nagiosOK {
		return &exit.Error{Status: 1}
	}
	return nil
}

// nagios prints the verdict as a monitoring plugin does. It returns the error of a silent daemon, which
// cli.Run prints as UNKNOWN.
func (m machineStatus) nagios(w io.Writer) error {
	v, err := m.verdict()
	if err != nil {
		return err
	}

	state := nagiosState(v.Level)
	text := []string{v.Sentence}
	if state == nagiosOK {
		text = append(text, v.Clients.Note(false))
	} else if others := len(slices.DeleteFunc(slices.Clone(v.Problems), isMinor)) - 1; others > 0 {
		text = append(text, `"drover status" shows `+human.Count(others, "more problem")+".")
	}

	if m.err != nil {
		text = append(text, "No director is running.")
	}

	return &exit.Error{Status: printNagios(w, state, strings.Join(text, " "))}
}

// isMinor reports whether a problem is a notice, or the effect of another one.
func isMinor(p status.Problem) bool { return p.Level == status.Notice || p.Cause != "" } //nolint:gocritic // for DeleteFunc

func nagiosState(level status.Level) int {
	switch level {
	case status.OK, status.Notice:
		return nagiosOK
	case status.Warning:
		return nagiosWarning
	case status.Critical:
		return nagiosCritical
	}

	return nagiosUnknown
}

// printNagios prints a plugin's line, and returns its exit status. The text loses its line breaks and each "|", which
// would begin performance data.
func printNagios(w io.Writer, state int, text string) int {
	const longest = 1000 // bytes; NRPE 2 passes 1,024
	words := strings.FieldsFunc(strings.ReplaceAll(text, "|", "/"), func(c rune) bool {
		return c == ' ' || !unicode.IsPrint(c)
	})
	text = strings.Join(words, " ")
	if len(text) > longest {
		text = strings.ToValidUTF8(text[:longest], "") + "..."
	}

	if _, err := fmt.Fprintf(w, "DROVER %s: %s\n", nagiosStates[state], text); err != nil {
		return nagiosUnknown
	}

	return state
}

// WantsNagios reports whether the arguments of `drover status` have --nagios. It reads them itself, because the flags'
// parser stops at the first mistake.
func WantsNagios(args []string) bool {
	return slices.ContainsFunc(args, func(arg string) bool {
		name, value, _ := strings.Cut(arg, "=")
		on, err := strconv.ParseBool(cmp.Or(value, "true"))
		return name == "--nagios" && (on || err != nil)
	})
}

// PrintNagiosUnknown prints an error as a plugin's line with the state UNKNOWN, and returns the exit status.
func PrintNagiosUnknown(w io.Writer, err error) int {
	return printNagios(w, nagiosUnknown, err.Error())
}

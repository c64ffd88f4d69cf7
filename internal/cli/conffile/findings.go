package conffile

import (
	"fmt"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

var severityWords = map[syntax.Severity]string{syntax.Note: "note", syntax.Warning: "warning", syntax.Error: "error"}

var severityStyles = map[syntax.Severity]ui.Style{
	syntax.Note:    ui.Faint,
	syntax.Warning: ui.Yellow,
	syntax.Error:   ui.Red,
}

// PrintFinding prints a finding on one line, after its severity.
func PrintFinding(p *ui.Printer, f syntax.Finding) error {
	return p.Printf("%s: %s\n", p.Styled(severityStyles[f.Severity], severityWords[f.Severity]), f)
}

// WarnTo returns a function that prints a warning about drover.conf, for a command that reads the file itself.
func WarnTo(env *ui.Env) func(syntax.Finding) {
	return func(f syntax.Finding) { fmt.Fprintf(env.Stderr, "warning: %s\n", f) }
}

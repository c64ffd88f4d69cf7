package configfile

import (
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/text/input"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// quotedValue matches the value with which the reason of a finding begins.
var quotedValue = lazy.Compile(`^"(?:\\.|[^"\\])*"`)

// maskFindings hides the value in each finding about a line with a secret. It compares no values,
// as that would confirm a guess. texts has the files by their paths. The result makes the same
// changes in a message.
func (v variables) maskFindings(findings []syntax.Finding, texts map[string]string) *strings.Replacer {
	var changes []string
	lines := map[string][]string{}
	for i, f := range findings {
		if lines[f.At.File] == nil {
			lines[f.At.File] = strings.Split("\n"+input.LineEnds(texts[f.At.File]), "\n")
		}

		all := lines[f.At.File]
		if f.At.Line < len(all) && quotedValue.MatchString(f.Reason) && len(v.secrets(all[f.At.Line])) > 0 {
			findings[i].Reason = quotedValue.ReplaceAllString(f.Reason, "***")
			changes = append(changes, f.String(), findings[i].String())
		}
	}

	return strings.NewReplacer(changes...)
}

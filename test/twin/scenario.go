package twin

import (
	"slices"
	"strings"
)

// A Step is one event, which happens on both hosts:
//
//	start, reload          with the file that follows, indented
//	stop
//	ip ARGS, far ip ARGS   runs ip on the host, or at the far end of its cables
//	plug LINK              creates a deleted link again, with its addresses
//	sysctl NAME VALUE      writes a file below /proc/sys
//	write NAME VALUE       sets the exit status of a script, or the content of a tracked file
//	peer PRIORITY|off      starts or stops a keepalived with the same virtual routers at the far end
//
// A file can use ${DIR} for the host's folder, ${CALL} for a script that records its arguments, ${ADVERT} for a short
// interval, and ${NEAR} and ${FAR} for the last number of an address.
type Step struct {
	Line string
	File File
}

func (s Step) verb() string {
	verb, _, _ := strings.Cut(s.Line, " ")
	return verb
}

// A Scenario is a list of steps. Its name is that of its file in testdata, or has its seed.
type Scenario struct {
	Name  string
	Steps []Step
}

// Parse reads what String writes. It skips empty lines, and comments that begin with #.
func Parse(name, text string) Scenario {
	s := Scenario{Name: name}
	var file []string
	for line := range strings.SplitSeq(text, "\n") {
		switch {
		case line == "" || line[0] == '#':
		case line[0] == ' ' && len(s.Steps) > 0:
			file = append(file, line)
			s.Steps[len(s.Steps)-1].File = parseFile(file)
		default:
			s.Steps = append(s.Steps, Step{Line: line})
			file = nil
		}
	}

	return s
}

func (s Scenario) String() string {
	var out strings.Builder
	for _, step := range s.Steps {
		out.WriteString(step.Line + "\n" + indent(step.File.String()))
	}
	return out.String()
}

// has reports whether a step or one of the files contains text.
func (s Scenario) has(text string) bool {
	return slices.ContainsFunc(s.Steps, func(step Step) bool {
		return strings.Contains(step.Line, text) || step.File.has(text)
	})
}

// playable reports whether each step is possible after those before it.
func (s Scenario) playable() bool {
	var file, peer File
	running := false
	for _, step := range s.Steps {
		switch step.verb() {
		case "start", "reload":
			file = step.File
			if running != (step.Line == "reload") || len(file.heads("vrrp_instance ")) == 0 {
				return false
			}

			// Two directors can't reload at the same moment, and what happens in between is a race.
			if peer != nil && !slices.Equal(peer, file.peerFile("")) {
				return false
			}

			running = true

		case "stop":
			if !running {
				return false
			}
			running = false

		case "peer":
			if file == nil || (peer != nil) != (step.Line == "peer off") {
				return false
			}

			peer = file.peerFile("")
			if step.Line == "peer off" {
				peer = nil
			}
		}
	}

	return true
}

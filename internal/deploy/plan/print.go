package plan

import (
	"cmp"
	"fmt"
	"path"
	"strings"

	"github.com/drover-lvs/drover/internal/text/shell"
)

// Commands returns the plan as blocks for a root shell, as the guide has them. The first line of
// each names the machine. destination returns a machine's destination for ssh. No secret appears:
// an input is the command that gets it.
func (p Plan) Commands(destination func(machine string) string) string {
	var b strings.Builder
	for _, phase := range p {
		fmt.Fprintf(&b, "## %s\n\n", phase.Title)

		for _, t := range phase.Tasks {
			from := func(machine, script string) string {
				script = strings.TrimSpace(script)
				switch machine {
				case t.Machine:
					return "(\n" + script + "\n)"
				case Local:
					return "ssh -n ADMINISTRATOR " + shell.Quote(script)
				}

				return shell.Quote("ssh", "-n", destination(machine), script)
			}

			fmt.Fprintf(&b, "# %s: %s\n", label(t.Machine), strings.ReplaceAll(t.Title, "\n", " "))
			if t.Manual != "" {
				t = Task{Script: t.Manual, Retry: t.Retry}
			}
			if t.Retry > 0 {
				b.WriteString("# Repeat this until it succeeds.\n")
			}

			for _, in := range t.Inputs {
				fmt.Fprintf(&b, "%s=$( %s)\n", in.Name, from(in.Machine, in.Script))
			}

			script := t.Script
			if t.File != nil {
				script = t.File.commands()
			}

			script = strings.TrimSpace(script)
			if t.Stdin != nil {
				script = from(t.Stdin.Machine, t.Stdin.Script) + " | (\n" + script + "\n)"
			}

			b.WriteString(script + "\n\n")
		}
	}

	return b.String()
}

func (f *File) commands() string {
	if f.Absent {
		return shell.Quote("rm", "-f", f.Path) + "\n" + f.Gone
	}

	end := "END"
	for strings.Contains(f.Content, end) {
		end += "_"
	}

	text := shell.Quote("mkdir", "-p", path.Dir(f.Path)) + "\n"
	if f.Secret {
		text += "# Write " + f.Path + " yourself: it has a secret.\n"
	} else if strings.HasSuffix(f.Content, "\n") {
		text += fmt.Sprintf("cat >%s <<'%s'\n%s%[2]s\n", shell.Quote(f.Path), end, f.Content)
	} else {
		text += fmt.Sprintf("printf %%s %s >%s\n", shell.Quote(f.Content), shell.Quote(f.Path))
	}

	if mode := cmp.Or(f.Mode, 0o644).Perm(); mode != 0o644 {
		text += fmt.Sprintf("chmod %o %s\n", mode, shell.Quote(f.Path))
	}

	if f.Owner != "" {
		text += chown(f, shell.Quote(f.Path)) + "\n"
	}

	return text + f.Then
}

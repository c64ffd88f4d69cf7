package lamp

import (
	_ "embed"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// The shell commands of docs/guide/lamp.md: the setup, WordPress, HTTPS and recovery. In these
// files, "## TITLE" begins a chapter. "# NODES" or "# NODES (VARIANT)" begins a step: a block of
// commands to run on the named machines.
var (
	//go:embed setup.txt
	setup string
	//go:embed wordpress.txt
	wordPress string
	//go:embed https.txt
	https string
	//go:embed recovery.txt
	recovery string
)

// newSite labels the steps of the setup guide that create a new site's content. A recovery from backups skips them.
const newSite = "new site"

// recovering rewrites the setup guide's commands into the commands that recover a lost site, as the guide describes.
var recovering = strings.NewReplacer(
	"## Sync the files\n", chapters(recovery)+"\n## Sync the files\n",
	"drover mariadb init --primary\n", "drover mariadb init --primary --yes\n",
)

// chapters returns the text of a file of guide commands, such as recovery.txt, from its first "## " heading on.
func chapters(text string) string { return text[strings.Index(text, "## "):] }

// A Step is one block of commands in the guide.
type Step struct {
	Chapter  string
	Nodes    []string // each of them runs the commands
	Commands string
	variant  string // the only kind of site that needs it, or ""
}

func parseSteps(text string) []Step {
	var steps []Step
	var chapter string
	for line := range strings.Lines(text) {
		switch mark, rest, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " "); {
		case mark == "##":
			chapter = rest
		case mark == "#":
			nodes, variant, _ := strings.Cut(strings.TrimSuffix(rest, ")"), "(")
			steps = append(steps, Step{Chapter: chapter, Nodes: strings.Fields(nodes), variant: variant})
		case len(steps) > 0:
			steps[len(steps)-1].Commands += line
		}
	}

	for i := range steps {
		steps[i].Commands = strings.TrimSpace(steps[i].Commands)
	}

	return steps
}

// thirdServer matches the parts of the guide's commands that a site with only two servers leaves
// out: the real_server blocks of the third server, rs3, and the lines that name it.
var thirdServer = lazy.Compile(`(?m)^    real_server 192\.0\.2\.13 (?s:.*?)^    }\n|^.*\brs3\b.*\n?`)

// automatic matches the lines that turn automatic failover on.
var automatic = lazy.Compile(`(?m)^ *failover auto\n`)

// steps returns the guide's steps, adapted to the machines and options of c.
func (c Config) steps() []Step {
	if c.App == lab.WordPress {
		return c.adapt(setup + chapters(wordPress))
	}
	return c.adapt(setup)
}

// adapt returns the steps of a text of guide commands that the site of c needs.
func (c Config) adapt(text string) []Step {
	layout := "separate"
	content := newSite
	if c.Repository != nil {
		text = recovering.Replace(text)
		content = ""
	}

	if c.Combined {
		text = strings.NewReplacer("director1", "rs1", "director2", "rs2").Replace(text)
		layout = "combined"
	}

	if c.Combined && c.Servers == 2 { // two machines have no majority without each other
		text = automatic.ReplaceAllString(text, "")
	}

	var steps []Step
	for _, s := range parseSteps(text) {
		slices.Sort(s.Nodes)
		s.Nodes = slices.Compact(s.Nodes)
		if c.Servers == 2 {
			s.Nodes = slices.DeleteFunc(s.Nodes, func(node string) bool { return node == lab.Servers[2] })
			s.Commands = strings.TrimSpace(thirdServer.ReplaceAllString(s.Commands, ""))
		}

		if slices.Contains([]string{"", layout, content, string(c.Web)}, s.variant) && len(s.Nodes) > 0 {
			steps = append(steps, s)
		}
	}

	return steps
}

// packages returns the Debian packages that a step installs, or nil. Machines can't reach the network outside the lab,
// so these packages are installed when their debian.Root is built.
func (s Step) packages() []string {
	names, ok := strings.CutPrefix(s.Commands, "apt-get update\napt-get install -y --no-install-recommends ")
	if !ok {
		return nil
	}
	return strings.Fields(strings.ReplaceAll(names, "\\\n", ""))
}

package system

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/manual"
)

const guide = "../../docs/guide/"

// typedPages are those that TestGuide types; the slow ones first.
var typedPages = []string{
	"failover.md",
	"health-checks.md",
	"tour.md",
	"doctor.md",
	"forwarding.md",
	"sessions.md",
	"access.md",
	"agent.md",
	"api.md",
	"console.md",
	"devices.md",
	"director-as-server.md",
	"first-director.md",
	"proxy-import.md",
	"https.md",
	"proxy.md",
	"proxy-patterns.md",
	"schedulers.md",
	"scripting.md",
}

// pagesTestedElsewhere need machines with disks of their own. Each has the package that runs its commands.
var pagesTestedElsewhere = map[string]string{
	"backups.md":     "test/backup",
	"bgp.md":         "test/fleet/bgp",
	"capacity.md":    "test/system",
	"cluster.md":     "test/cluster",
	"containers.md":  "test/fleet/image",
	"database.md":    "test/mariadb",
	"deploy.md":      "test/lamp",
	"files.md":       "test/files",
	"first-month.md": "test/lamp",
	"bad-day.md":     "test/lamp",
	"installing.md":  "test/packages",
	"ip_vs.md":       "test/ipvs",
	"lamp.md":        "test/lamp",
	"machines.md":    "test/system",
	"prometheus.md":  "test/system",
	"registries.md":  "test/fleet/registries",
	"sites.md":       "test/fleet/dns",
	"snmp.md":        "test/snmp",
}

// guidePages returns the names of the English pages.
func guidePages(t *testing.T) []string {
	t.Helper()

	names, _ := filepath.Glob(guide + "*.md")
	if len(names) == 0 {
		t.Fatal("the guide has no pages")
	}

	for i := range names {
		names[i] = filepath.Base(names[i])
	}

	return names
}

// A fence is a fenced block of a page.
type fence struct{ manual.Block }

var (
	prompt    = regexp.MustCompile(`^([a-z][a-z0-9]*)?# (.+)`)
	remark    = regexp.MustCompile(`(^| +)# .*`)
	shellLine = regexp.MustCompile(`^(\$|(bin/)?drover|ipvsadm\S*|ip|sysctl|systemctl|apt\S*|make|curl|ssh|scp|bash|sudo) [^{]`)
)

func readFences(t *testing.T, page string) []fence {
	t.Helper()

	var all []fence
	for _, b := range manual.Blocks(t, guide+page) {
		all = append(all, fence{b})
	}

	return all
}

// A typed command of a page, and what the page says that it prints.
type typed struct {
	node, command string // no node: the machine that has the lab
	printed       []string
	anyOutput     bool // it only has to succeed
}

func (c typed) String() string { return c.node + "# " + c.command }

// commands returns what a reader types for a block.
func (f fence) commands() (all []typed) {
	if first := f.Marks["first"]; first != "" {
		all = append(all, typed{command: first, anyOutput: true})
	}

	for node := range strings.FieldsSeq(f.Marks["on"]) {
		for _, line := range f.Lines {
			if command := remark.ReplaceAllString(line, ""); command != "" {
				all = append(all, typed{node: node, command: command, anyOutput: true})
			}
		}
	}

	if !f.isTranscript() {
		return all
	}

	for _, line := range f.Lines {
		if p := prompt.FindStringSubmatch(line); p != nil {
			all = append(all, typed{node: p[1], command: p[2], anyOutput: f.Marks["varies"] != ""})
		} else {
			all[len(all)-1].printed = append(all[len(all)-1].printed, line)
		}
	}

	return all
}

// isTranscript reports whether a block has prompts and output.
func (f fence) isTranscript() bool {
	return len(f.Lines) > 0 && prompt.MatchString(f.Lines[0]) && f.Marks["file"] == "" && f.Marks["on"] == ""
}

func (f fence) hasCommands() bool {
	return slices.ContainsFunc(f.Lines, func(line string) bool { return shellLine.MatchString(line) || prompt.MatchString(line) })
}

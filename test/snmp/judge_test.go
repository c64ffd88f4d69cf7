//go:build twin || kernel61

package snmp

import (
	"flag"
	"fmt"
	"maps"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

var patience = flag.Duration("patience", must.Timeout, "how long the two sides may differ")

const (
	sysORDescr = ".1.3.6.1.2.1.1.9.1.3"
	keepalived = ".1.3.6.1.4.1.9586.100.5"
	rfc2787    = ".1.3.6.1.2.1.68"
	rfc6527    = ".1.3.6.1.2.1.207"
)

// short abbreviates the roots of the three MIBs as K, V2 and V3.
var short = strings.NewReplacer(keepalived, "K", rfc2787, "V2", rfc6527, "V3", " \n", " ")

// walk returns "TYPE: VALUE" by OID.
func (s *side) walk(roots ...string) (values map[string]string, err error) {
	values = map[string]string{}
	for _, root := range roots {
		var out []byte
		s.here(func() {
			out, err = exec.Command("snmpbulkwalk", "-v2c", "-c", "public", "-t", "20", "-r", "0", "-On", "-Cr50", "--persistentDir="+s.path("persistent"), "127.0.0.1", root).CombinedOutput()
		})
		if err != nil {
			return nil, fmt.Errorf("%s: snmpbulkwalk %s: %w: %s", s.name, root, err, out)
		}

		text := strings.ReplaceAll(strings.ReplaceAll(string(out), s.folder, "FOLDER"), " \n.", "\n.")
		for line := range strings.Lines(short.Replace(text)) {
			oid, value, ok := strings.Cut(strings.TrimSpace(line), " = ")
			if ok && !strings.HasPrefix(value, "No ") {
				values[oid] = value
			}
		}
	}

	return values, nil
}

var trapHead = regexp.MustCompile(`(?m)^\S+ = Timeticks: [^\t]*\t\S+ = OID: `)

// traps returns the traps of the three MIBs that snmptrapd has logged, each with its variables.
func (s *side) traps() (all []string) {
	for line := range strings.Lines(short.Replace(trapHead.ReplaceAllString(strings.ReplaceAll(s.read("traps"), " \n.", "\n."), ""))) {
		if strings.HasPrefix(line, "K.") || strings.HasPrefix(line, "V") {
			all = append(all, strings.TrimSpace(line))
		}
	}
	return all
}

// A judge compares two sides, step by step.
type judge struct {
	*testing.T
	sides    [2]*side
	allowed  []difference
	fired    map[string]bool // by reason
	patterns map[string]*regexp.Regexp
	seen     [2]int // the traps of earlier steps
}

// A difference is a known way in which Drover's values or traps depart from keepalived's.
// docs/guide/snmp.md lists them.
type difference struct {
	reason string
	oid    string // a regular expression for the whole OID, or for a whole trap
	theirs string // one for keepalived's value, which is empty if it has none; for a trap, "extra" or "missing" at keepalived
	ours   string
}

func newJudge(t *testing.T, allowed []difference) *judge {
	t.Helper()

	j := &judge{T: t, sides: newSides(t), allowed: slices.Concat(everywhere, allowed), fired: map[string]bool{}, patterns: map[string]*regexp.Regexp{}}
	t.Cleanup(func() {
		for _, d := range j.allowed {
			if !j.fired[d.reason] && !t.Failed() && !strings.HasPrefix(d.reason, "2.") {
				t.Errorf("this difference did not occur: %s", d.reason)
			}
		}
	})

	return j
}

// everywhere are the differences of every file. A reason that begins with a version applies only to that keepalived.
var everywhere = []difference{
	{"the version is Drover's", `K\.1\.1\.0`, `STRING: "Keepalived v.*`, `STRING: "Drover .*`},
	{"2.2.7 lacks the columns that 2.3 has added", `K\.(1\.12|2\.3\.1\.36|2\.9\.1\.1[0-2]|3\.3\.1\.7[2-8]|3\.4\.1\.(5[6-9]|6[0-2]))\..*`, ``, `.+`},
}

func (j *judge) allows(oid, theirs, ours string) bool {
	whole := func(pattern, text string) bool {
		if j.patterns[pattern] == nil {
			j.patterns[pattern] = regexp.MustCompile("^(" + pattern + ")$")
		}
		return j.patterns[pattern].MatchString(text)
	}

	for _, d := range j.allowed {
		if whole(d.oid, oid) && whole(d.theirs, theirs) && whole(d.ours, ours) {
			j.fired[d.reason] = true
			return true
		}
	}

	return false
}

// step does the same on both sides, and waits until they agree. Each of want is
// "OID = TYPE: VALUE", or a part of a new trap, and must appear on Drover's side first.
func (j *judge) step(name string, do func(*side), want ...string) {
	j.Helper()

	for _, s := range j.sides {
		do(s)
	}

	for deadline := time.Now().Add(*patience); ; <-time.After(200 * time.Millisecond) {
		walks := [2]map[string]string{j.walk(0), j.walk(1)}
		traps := [2][]string{j.sides[0].traps(), j.sides[1].traps()}
		wrong := j.compare(walks, [2][]string{traps[0][j.seen[0]:], traps[1][j.seen[1]:]}, want)
		if len(wrong) == 0 {
			j.Logf("%s: %d values and %d traps", name, len(walks[1]), len(traps[1])-j.seen[1])
			j.seen = [2]int{len(traps[0]), len(traps[1])}
			return
		}

		if time.Now().After(deadline) {
			j.Fatalf("%s:\n%s", name, strings.Join(wrong, "\n"))
		}
	}
}

// walk returns a side's values. keepalived fails a walk that meets its reload.
func (j *judge) walk(side int) (values map[string]string) {
	must.Retry(j, func() (err error) {
		values, err = j.sides[side].walk(keepalived, rfc2787, rfc6527)
		return err
	})
	return values
}

func (j *judge) compare(walks [2]map[string]string, traps [2][]string, want []string) (wrong []string) {
	for _, line := range want {
		oid, value, _ := strings.Cut(line, " = ")
		got, ok := walks[1][oid]
		if (!ok || got != value) && !slices.ContainsFunc(traps[1], func(trap string) bool { return strings.Contains(trap, line) }) {
			wrong = append(wrong, "Drover lacks "+line)
		}
	}

	both := maps.Clone(walks[0])
	maps.Copy(both, walks[1])

	for _, oid := range slices.Sorted(maps.Keys(both)) {
		if theirs, ours := walks[0][oid], walks[1][oid]; theirs != ours && !j.allows(oid, theirs, ours) {
			wrong = append(wrong, fmt.Sprintf("%s: keepalived has %q, Drover %q", oid, theirs, ours))
		}
	}

	surplus := map[string]int{}
	for i, list := range traps {
		for _, trap := range list {
			surplus[trap] += 1 - 2*i
		}
	}

	for trap, n := range surplus {
		how := map[bool]string{true: "extra", false: "missing"}[n > 0]
		if n != 0 && !j.allows(trap, how, "") {
			wrong = append(wrong, fmt.Sprintf("%s at keepalived (%d): %s", how, n, trap))
		}
	}

	return wrong
}

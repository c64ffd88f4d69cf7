package ipvsadm

import (
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lvs"
)

// withoutLineNumbers returns the messages of a restore as ipvsadm prints them.
func withoutLineNumbers(text string) string {
	return regexp.MustCompile(`(?m) \(line \d+\)$`).ReplaceAllString(text, "")
}

func TestRestoreNamesLines(t *testing.T) {
	const add, next = "-A -f 1 -s rr\n", "-A -f 2 -s rr\n"
	for _, row := range []struct {
		name, program, rules, saved string
		want                        result
	}{
		{"the table refuses", "ipvsadm", add + "\n" + add + next, add + next, result{Stderr: "Service already exists (line 3)\n"}},
		{"ipvsadm refuses", "ipvsadm", add + "-C x\n" + next, add, result{Stderr: "unexpected argument x (line 2)\n", Status: 2}},
		{"comments count", "ipvsadm-restore", "# a\n#\n" + add + add, add, result{Stderr: "Service already exists (line 4)\n", Status: 255}},
	} {
		t.Run(row.name, func(t *testing.T) {
			table := newFake()
			got := run(table, goldenHosts, row.rules, row.program, "-R")
			saved := run(table, goldenHosts, "", "ipvsadm", "-Sn").Stdout
			if diff := cmp.Diff(row.want, got) + cmp.Diff(row.saved, saved); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

// A crowdedTable has no room for servers.
type crowdedTable struct {
	*fakeTable
	committed bool
}

func (*crowdedTable) AddDestination(lvs.ServiceKey, lvs.Destination) error { return lvs.ErrMemory }
func (c *crowdedTable) Commit() error {
	c.committed = true
	return nil
}

func (c *crowdedTable) restore(program string, input io.Reader) (status int, stderr string) {
	var text strings.Builder
	env := Env{Stdin: input, Stdout: io.Discard, Stderr: &text, Hosts: goldenHosts, Open: func(Mode) (Table, error) { return c, nil }}
	return Run(env, program, []string{"-R"}), text.String()
}

func TestRestorePastLimit(t *testing.T) {
	type ending struct {
		Status, Services, Messages int
	}

	for _, program := range []string{"ipvsadm", "ipvsadm-restore"} {
		for servers, want := range map[int]ending{
			3_000:  {Services: 2, Messages: overflowShown + 1},
			20_000: {Status: 255, Services: 1, Messages: overflowShown + 2},
		} {
			input := strings.NewReader("-A -f 1\n" + strings.Repeat("-a -f 1 -r 192.0.2.11:80\n", servers) + "-A -f 2\n")
			table := &crowdedTable{fakeTable: newFake()}

			status, stderr := table.restore(program, input)
			got := ending{status, len(table.services), strings.Count(stderr, "\n")}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("%s, %d servers (-want +got):\n%s", program, servers, diff)
			}
		}
	}
}

func TestAddPastLimit(t *testing.T) {
	table := &crowdedTable{fakeTable: newFake()}
	for _, step := range [][2]string{
		{"-A -f 1", ""},
		{"-A -f 1", "Service already exists\n"},
		{"-a -f 1 -r 192.0.2.11:80", "Memory allocation problem\nNo room: " + limits() + "\n"},
	} {
		var stderr strings.Builder
		env := Env{Stdout: io.Discard, Stderr: &stderr, Hosts: goldenHosts, Open: func(Mode) (Table, error) { return table, nil }}
		Run(env, "ipvsadm", strings.Fields(step[0]))
		if stderr.String() != step[1] {
			t.Errorf("%s: got %q, want %q", step[0], stderr.String(), step[1])
		}
	}
}

func TestRestoreKeepsTableAfterLateReadError(t *testing.T) {
	table := &crowdedTable{fakeTable: newFake()}
	status, stderr := table.restore("ipvsadm-restore", io.MultiReader(strings.NewReader("-A -f 1\n"), brokenStream{}))
	if status != 1 || stderr != "read rules: broken\n" || table.committed {
		t.Errorf("status %d, %q, committed %t", status, stderr, table.committed)
	}
}

func TestRestoreCountsFurtherErrors(t *testing.T) {
	got := run(newFake(), goldenHosts, strings.Repeat("-A -f 1\n", mostMessages+8)+"-C x\n", "ipvsadm", "-R")
	const want = "(line 1001)\nunexpected argument x (line 1009)\n7 more errors are not shown\n"
	if !strings.HasSuffix(got.Stderr, want) {
		t.Errorf("got ...%q, want ...%q", got.Stderr[max(len(got.Stderr)-100, 0):], want)
	}
}

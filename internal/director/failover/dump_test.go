package failover

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/must"
)

// scriptLines returns the name, the status and the state of each script in the data dump, which exporters read.
func scriptLines(t *trackers) (lines []string) {
	var out strings.Builder
	t.writeScripts(&out)
	for _, m := range regexp.MustCompile(`(?s)VRRP Script = (\w+).*?Status = (\w+)\s+State = (\w+)`).FindAllStringSubmatch(out.String(), -1) {
		lines = append(lines, strings.Join(m[1:], " "))
	}
	return lines
}

// TestDumpOfScripts wants what keepalived 2.2.7 dumps for these scripts.
func TestDumpOfScripts(t *testing.T) {
	t.Parallel()

	text := ""
	for _, s := range []string{"unused /bin/true", "missing /no/such", "good /bin/true", "bad /bin/false", `slow "/bin/sleep 500"`} {
		name, command, _ := strings.Cut(s, " ")
		text += "vrrp_script " + name + " {\nscript " + command + "\ninterval 600\n}\n"
	}

	track := tracking(t, text+instanceWith("track_script {\nmissing\ngood\nbad\nslow\n}"))
	background(t, track.run)

	must.Retry(t, func() error {
		if diff := cmp.Diff([]string{"good GOOD idle", "bad BAD idle", "slow BAD running"}, scriptLines(track)); diff != "" {
			return fmt.Errorf("(-want +got):\n%s", diff)
		}
		return nil
	})

	if got := scriptLines(&trackers{config: load(t, text)}); len(got) != 5 || got[0] != "unused BAD idle" {
		t.Errorf("--dump-conf lists %q, want all five", got)
	}
}

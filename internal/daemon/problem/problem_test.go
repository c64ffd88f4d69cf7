package problem

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

var (
	quoted  = regexp.MustCompile(`"[^"]+"`)
	chinese = regexp.MustCompile(`\p{Han}`)
)

// marks returns the placeholders and the quoted commands of a text, which a translation must keep.
func marks(t Text) []string {
	all := t.What + " " + t.Why + " " + t.Advice
	found := quoted.FindAllString(all, -1)
	os.Expand(all, func(name string) string {
		found = append(found, "$"+name)
		return ""
	})

	slices.Sort(found)
	return slices.Compact(found)
}

func TestEveryKindHasBothLanguages(t *testing.T) {
	seen := map[status.Code]bool{}
	for _, k := range All() {
		if seen[k.Code] {
			t.Errorf("%s is listed twice", k.Code)
		}

		seen[k.Code] = true
		en, zh := k.English, k.Chinese
		if en.What == "" || en.Advice == "" || zh.Advice == "" || !chinese.MatchString(zh.What) || (en.Why == "") != (zh.Why == "") {
			t.Errorf("%s lacks a text: %q, %q", k.Code, en, zh)
		}

		en.Why = en.Why + " " + evidence[k.Code].English
		zh.Why = zh.Why + " " + evidence[k.Code].Chinese
		if diff := cmp.Diff(marks(en), marks(zh)); diff != "" {
			t.Errorf("%s: placeholders and commands (-English +Chinese):\n%s", k.Code, diff)
		}
	}
}

func TestAdviceNamesTheMachine(t *testing.T) {
	command := regexp.MustCompile(`\b(run|see) "`)
	place := regexp.MustCompile(`\b[Oo]n (\$\{?\w+|each|both|every)`)
	for _, k := range All() {
		if command.MatchString(k.English.Advice) && !place.MatchString(k.English.Advice) {
			t.Errorf("%s: %q names no machine", k.Code, k.English.Advice)
		}
	}
}

func TestDescribe(t *testing.T) {
	got := Describe(status.DatabaseStopped, time.Time{}, status.Values{"reason": "a\nb", "advice": "wait", "advice_zh": "请稍候"})
	want := status.Problem{
		Code: status.DatabaseStopped, Level: status.Critical, Values: status.Values{"reason": "a b", "advice": "wait", "advice_zh": "请稍候"},
		What: "The database takes no writes", Why: "a b", Advice: "wait", Chinese: status.Words{What: "数据库无法写入", Why: "a b", Advice: "请稍候"},
	}

	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if got := Describe("later", time.Time{}, nil); got.What != "later" || got.Level != status.Warning {
		t.Errorf("an unknown code: %+v", got)
	}
}

func TestCommandsCanBePasted(t *testing.T) {
	p := Describe(StandsBack, time.Time{}, status.Values{"instance": "Bob's $(web)", "director": "lvs 1"})
	const command = `"drover failover 'Bob'\''s $(web)' --back"`
	if p.Advice != "to end that, run "+command+" on lvs 1" || !strings.HasSuffix(p.Chinese.Advice, command) {
		t.Errorf("got %s and %s", p.Advice, p.Chinese.Advice)
	}

	long := "drover realserver up" + strings.Repeat(" --vip 192.0.2.100", 300)
	if p := Describe(TunnelMissing, time.Time{}, status.Values{"command": long}); p.Command != long {
		t.Errorf("the command was cut to %d bytes", len(p.Command))
	}
}

func TestOnlyAProvenCauseHasACure(t *testing.T) {
	values := status.Values{"command": "cure", "check": "look", "machine": "rs1"}
	if p := Describe(ServerAnswersARP, time.Time{}, values); p.Command != "cure" || p.Causes != nil {
		t.Errorf("a proven cause has the command %q and the causes %q", p.Command, p.Causes)
	}

	p := Describe(ServerLacksVIP, time.Time{}, values)
	if p.Command != "" || p.Advice != `run "look" on rs1` || !slices.Equal(p.Causes, []string{"no_vip", "server_firewall"}) {
		t.Errorf("two causes fit, and the problem is %+v", p)
	}

	for code, fitting := range causes {
		k, _ := Lookup(code)
		if strings.Contains(k.English.Advice, "$command") || k.English.Why == "" || len(fitting) < 2 {
			t.Errorf("%s prints a cure, or does not list several causes", code)
		}
	}
}

func TestTentativeIsAtMostAWarning(t *testing.T) {
	for code, want := range map[status.Code]status.Level{ServerLacksVIP: status.Warning, VIPUnused: status.Notice} {
		if got := Describe(code, time.Time{}, status.Values{Tentative: "true"}).Level; got != want {
			t.Errorf("%s is a %s, want %s", code, got, want)
		}
	}
}

package proof

import (
	"fmt"
	"net/netip"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/plan/plantest"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
)

// fakes stand in for the programs of a director. $holds is the interface with the VIP, $pool has
// the servers that answer in turn, and $code is the status of the site's page. A request must name
// its source with ip_vs, and only then.
const fakes = `set -eu
ip() { echo "2: $holds inet 192.0.2.100/32"; }
grep() { case $* in *accept_local*) [ "$accept" = 1 ] ;; *ip_vs) [ "$ipvs" = 1 ] ;; *) command grep "$@" ;; esac; }
drover() { echo '[{"state": "'$state'"}]'; }
curl() {
    case "$ipvs $*" in 1*'--interface 192.0.2.11'*) ;; 1* | *--interface*) return 28 ;; esac
    case $* in
    *health*) echo >>requests; echo $pool | cut -d ' ' -f $(($(wc -l <requests) % $(echo $pool | wc -w) + 1)) ;;
    *) printf %s "$code"; [ "$code" != 000 ] ;;
    esac
}
`

func TestThroughVIP(t *testing.T) {
	s := site.Site{VIP: netip.MustParseAddr("192.0.2.100"), App: site.WordPress, Machines: []site.Machine{
		{Name: "rs1", Roles: []site.Role{site.Director, site.Web}, Address: netip.MustParseAddr("192.0.2.11")},
		{Name: "rs11", Roles: []site.Role{site.Web}},
	}}

	for name, row := range map[string]struct {
		settings, want string
		passes         bool
	}{
		"all answer":       {"", "from rs1, rs11.", true},
		"one is missing":   {"pool=rs11", "from: rs1", false},
		"the app fails":    {"code=500", "the status 500", false},
		"no page":          {"code=404", "the status 404", false},
		"the installer":    {"code='302 0 http://192.0.2.100/wp-admin/install.php'", "installer", false},
		"a redirect":       {"code='302 0 http://192.0.2.100/en/'", "from rs1, rs11.", true},
		"an empty page":    {"code='200 0 '", "empty page", false},
		"no connection":    {"code=000", "", false},
		"ip_vs":            {"ipvs=1 accept=1", "from rs1, rs11.", true},
		"no accept_local":  {"ipvs=1 pool=", "can be a client", true},
		"a BACKUP":         {"holds=lo state=BACKUP pool=", "", true},
		"a director fails": {"holds=lo state=FAULT", "nor stands by", false},
	} {
		t.Run(name, func(t *testing.T) {
			settings := "holds=eth0 ipvs=0 accept=0 state=MASTER pool='rs1 rs11' code=200\n" + row.settings + "\n"

			got := plantest.New(t, settings+fakes).Run(throughVIP(s, nil)[0])
			if (got.Err == nil) != row.passes || !strings.Contains(got.Text(), row.want) {
				t.Errorf("got %+v, want success %v and %q", got, row.passes, row.want)
			}
		})
	}
}

func TestClientOfTheVIP(t *testing.T) {
	for roles, want := range map[string]string{
		"director,web director,web web":              "m1 from_active, m2 from_active",
		"director web web":                           "m1 from_active",
		"director director web web":                  "m1 from_outside, m2 from_outside",
		"director,web director,web witness database": "m3 from_outside",
	} {
		var s site.Site
		for i, list := range strings.Fields(roles) {
			m := site.Machine{Name: fmt.Sprint("m", i+1)}
			for role := range strings.SplitSeq(list, ",") {
				m.Roles = append(m.Roles, site.Role(role))
			}
			s.Machines = append(s.Machines, m)
		}

		var got []string
		for _, task := range throughVIP(s, nil) {
			call := regexp.MustCompile(`(from_\w+) .*\n$`).FindStringSubmatch(task.Script + task.Manual)
			got = append(got, task.Machine+" "+call[1])
		}

		if strings.Join(got, ", ") != want {
			t.Errorf("%s: got %q, want %s", roles, got, want)
		}
	}
}

func TestProofOfPort80(t *testing.T) {
	s := site.Site{VIP: netip.MustParseAddr("192.0.2.100"), App: site.Shop, HTTPS: "self-signed", Machines: []site.Machine{
		{Name: "rs1", Roles: []site.Role{site.Director, site.Web, site.Database}, Address: netip.MustParseAddr("192.0.2.11")},
	}}
	for _, s.Closed = range []bool{false, true} {
		p := append(Pages(s, nil), Health(s, nil)...)
		text := fmt.Sprint(p)
		if strings.Contains(text, "no request bypass") != s.Closed || strings.Contains(text, "plain=127.0.0.1") != s.Closed ||
			p[2].Tasks[len(p[2].Tasks)-1].Show == s.Closed {
			t.Errorf("closed %v: the proof is %s", s.Closed, text)
		}
	}

	for served, passes := range map[string]bool{"nothing": true, "::192.0.2.11:": false, "::192.0.2.100:": false, "target http": false} {
		curl := "curl() { case $* in *'" + served + "'*) echo '200 ' ;; *) echo 308 https://192.0.2.100/ ;; esac; }\n"
		if out, err := exec.Command("sh", "-euc", curl+ownPages(s, nil)[1].Script).CombinedOutput(); (err == nil) != passes {
			t.Errorf("a page for %s: got %v and %q", served, err, out)
		}
	}
}

func TestReports(t *testing.T) {
	const open = `{"findings": [{"code": "other", "why": "a"}, {"code": "site_open", "why": "unless b, visitors reach 22"}]}`

	for name, row := range map[string]struct {
		report       plan.Func
		answer, want string
	}{
		"open ports":    {listOpenPorts, open, "^Unless b, visitors reach 22.\n$"},
		"no open ports": {listOpenPorts, `{}`, "^$"},
		"no report":     {listOpenPorts, ``, "drover doctor on rs1: unexpected end"},
		"a token":       {showConsoleSetUp, `{"token": "T"}`, "^text\nFor the same login"},
		"a user":        {showConsoleSetUp, `{"fingerprint": "F"}`, "^$"},
	} {
		fake := "drover() { case $* in *--json) echo '" + row.answer + "' ;; *) echo text ;; esac; }"

		got := plantest.New(t, fake).Run(plan.Task{Check: true, Func: row.report}).Text()
		if !regexp.MustCompile(row.want).MatchString(got) {
			t.Errorf("%s: got %q, want %q", name, got, row.want)
		}
	}
}

func TestDrainedServerNeedNotAnswer(t *testing.T) {
	s := site.Site{VIP: netip.MustParseAddr("192.0.2.100"), App: site.WordPress, Machines: []site.Machine{
		{Name: "rs1", Roles: []site.Role{site.Director, site.Web}},
		{Name: "rs2", Roles: []site.Role{site.Web}},
	}}

	task := throughVIP(s, survey.Machines{"rs2": {Drained: true}})[0]
	if !strings.HasSuffix(task.Manual, "from_active rs1\n") {
		t.Errorf("the proof ends with %q", task.Manual[len(task.Manual)-30:])
	}
}

func TestBriefScreenGetsOneLineOfTheTestRestore(t *testing.T) {
	s := site.Site{Machines: []site.Machine{{Name: "rs1", Roles: []site.Role{site.Web, site.Database, site.Backup}}}}

	if task := restore(s, nil); !task.Show || !task.HasDetails {
		t.Errorf("got %+v", task)
	}
}

package firewall

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/text/input"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

func TestParseErrors(t *testing.T) {
	rules := func(text string) *dump { return &dump{iptables: []iptablesDump{{"iptables", lvs.IPv4, text}}} }
	for want, d := range map[string]*dump{
		"line 2":              rules("*mangle\n:PREROUTING\n"),
		"line 1":              rules("nonsense"),
		"quotation mark":      rules("*mangle\n:PREROUTING ACCEPT\n-A PREROUTING \"x\n"),
		"is not declared":     rules("*mangle\n-A x -j DROP\n"),
		"can't show the":      rules("# Table `filter' is incompatible, use 'nft' tool.\n"),
		"a ruleset in JSON":   {nft: "nonsense"},
		"nft: unexpected EOF": {nft: `{"nftables": [{"table": {}}, {"chain": {`},
		"breaks off":          {nft: `{"nftables": [{"table": {}}`},
	} {
		if _, err := d.parse(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// fanOut returns chains of which each jumps twice to the next. Only packets for port 80 enter them.
func fanOut(depth int) *dump {
	var chains, rules strings.Builder
	for i := range depth {
		fmt.Fprintf(&chains, ":c%d -\n", i+1)
		fmt.Fprintf(&rules, "-A c%d -j c%d\n-A c%[1]d -j c%d\n", i, i+1)
	}
	return filter("DROP", ":c0 -\n"+chains.String()+rules.String()+"-p tcp -m tcp --dport 80 -j c0\n-j MARK --set-mark 1\n")
}

func repeated(n int, format string) string {
	var text strings.Builder
	for i := range n {
		fmt.Fprintf(&text, format, i>>16, i>>8&255, i&255)
	}
	return text.String()
}

func nftWithSet(elements string) *dump {
	const in = `"family": "ip", "table": "t"`
	return &dump{nft: `{"nftables": [{"set": {` + in + `, "name": "s", "elem": [` + elements + `"203.0.113.66"]}},
		{"chain": {` + in + `, "name": "in", "hook": "input"}}, {"rule": {` + in + `, "chain": "in", "expr": [
		{"match": {"op": "==", "left": {"payload": {"protocol": "ip", "field": "saddr"}}, "right": "@s"}}, {"drop": null}]}}]}`}
}

// allocated returns how many MB f allocates in all, which is more than it holds at any time.
func allocated(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return (after.TotalAlloc - before.TotalAlloc) / 1e6
}

// TestSlowLimits: what is beyond a limit is refused, before it has taken 200 MB.
func TestSlowLimits(t *testing.T) {
	tier.Slow(t)

	endless := func() error {
		_, err := run(t.Context(), "yes")
		return err
	}

	parse := func(d *dump) func() error {
		return func() error {
			_, err := d.parse()
			return err
		}
	}

	access := func(d *dump) func() error {
		return func() error {
			rules, report := importAccess(t, d, testHost("tcp 192.0.2.10:80", "tcp 192.0.2.10:443"))
			check(t, []string{"deny 0.0.0.0/0 :443"}, describe(rules, Report{}))
			return errors.New(strings.Join(lines(report.Skipped), "\n"))
		}
	}

	marks := func(d *dump) func() error {
		return func() error {
			ruleset, err := d.parse()
			must.NoError(t, err)
			_, _, err = ruleset.Marks(nil)
			return err
		}
	}

	product := filter("ACCEPT", "-m set --match-set s src -m set --match-set s dst -j MARK --set-mark 1")
	product.ipsets = "create s hash:ip\n" + repeated(2000, "add s 10.%d.%d.%d\n")

	for _, c := range []struct {
		name string
		try  func() error
		want error
	}{
		{"endless output", endless, &input.TooLargeError{Limit: maxDump}},
		{"iptables rules", parse(filter("DROP", strings.Repeat("-j DROP\n", maxRules))), errTooManyRules},
		{"a long line", parse(filter("DROP", strings.Repeat("-f ", maxLine))), errors.New("longer than 65536 bytes")},
		{"conditions", parse(filter("DROP", strings.Repeat(strings.Repeat("-f ", 1000)+"\n", 5000))), errTooManyValues},
		{"nft rules", parse(&dump{nft: strings.Repeat(`{"rule": {}},`, maxRules+1)}), errTooManyRules},
		{"a set", parse(nftWithSet(repeated(maxValues, `"10.%d.%d.%d",`))), errTooManyValues},
		{"a huge set", parse(nftWithSet(strings.Repeat("1,", 15<<20))), errTooManyValues},
		{"wide ranges", parse(nftWithSet(strings.Repeat(`{"range": ["0.0.0.1", "255.255.255.254"]},`, 20_000))), errTooManyValues},
		{"many ranges", parse(nftWithSet(strings.Repeat(`{"range": ["10.0.0.1", "10.0.0.4"]},`, 245_000))), errTooManyValues},
		{"nft matches", parse(&dump{nft: strings.Repeat(`{"match": {}},`, maxValues/2)}), errTooManyValues},
		{"nested JSON", parse(nftWithSet(strings.Repeat("[", 8<<20))), errors.New("exceeded max depth")},
		{"an ipset", parse(&dump{ipsets: strings.Repeat("add s 10.0.0.1\n", maxValues+1)}), errTooManyValues},
		{"fan-out", access(fanOut(50)), errTooComplex},
		{"depth", access(fanOut(maxDepth + 1)), errTooDeep},
		{"fan-out of marks", marks(fanOut(50)), errTooComplex},
		{"depth of marks", marks(fanOut(maxDepth + 1)), errTooDeep},
		{"a product of marks", marks(product), errTooManyMade},
	} {
		t.Run(c.name, func(t *testing.T) {
			var err error
			mb := allocated(func() { err = c.try() })
			t.Logf("%d MB", mb)
			if err == nil || !strings.Contains(err.Error(), c.want.Error()) || mb > 200 {
				t.Errorf("got %v after %d MB, want %v", err, mb, c.want)
			}
		})
	}
}

// TestSlowLargeSites: long block lists and many services are within the limits.
func TestSlowLargeSites(t *testing.T) {
	tier.Slow(t)

	var services []string
	for i := range 1000 {
		services = append(services, fmt.Sprintf("tcp 192.0.2.10:%d", 1000+i))
	}

	for _, c := range []struct {
		name     string
		dump     *dump
		services []string
		want     int
	}{
		{"90,000 rules", filter("ACCEPT", "-i lo -j ACCEPT\n"+repeated(90_000, "-s 10.%d.%d.%d/32 -j DROP\n")), services[:1], 90_000},
		{"a set of 100,000", nftWithSet(repeated(100_000, `"10.%d.%d.%d",`)), services[:1], 100_001},
		{"1,000 services", filter("ACCEPT", "-i lo -j ACCEPT\n"+repeated(2000, "-s 10.%d.%d.%d/32 -p tcp -m tcp --dport 1000 -j DROP\n")), services, 2000},
	} {
		t.Run(c.name, func(t *testing.T) {
			rules, report := importAccess(t, c.dump, testHost(c.services...))
			if len(rules) != c.want || report.Skipped.Count > 0 {
				t.Errorf("%d rules, want %d; %q", len(rules), c.want, lines(report.Skipped))
			}
		})
	}
}

func TestFindingsAreLimited(t *testing.T) {
	ruleset, err := filter("ACCEPT", strings.Repeat("-m comment --comment "+strings.Repeat("x", 1000)+" -j DROP\n", 150)).parse()
	must.NoError(t, err)

	found := ruleset.Bypassed()
	if found.Count != 150 || len(found.List) != maxFindings || len(found.List[0].Text) != maxText+len("...") {
		t.Errorf("%d findings, %d listed, the first with %d bytes",
			found.Count, len(found.List), len(found.List[0].Text))
	}
}

// FuzzImport: no output of the programs makes an import panic, or add rules to a service that it reports as unchanged.
func FuzzImport(f *testing.F) {
	f.Add(testdata(f, "docker.rules"), "", "", "")
	f.Add(testdata(f, "legacy.rules"), "", "", "")
	f.Add(filter("DROP", "-m set --match-set s src -g site\n-A site -p tcp -m multiport ! --ports 1:80 -j ACCEPT").iptables[0].text, "create s hash:ip\nadd s 203.0.113.66\n", "", "")
	f.Add("", "", nftWithSet(`{"prefix": {"addr": "198.51.100.0", "len": 24}},`).nft, "table ip t { # handle 1\n\tflags owner\n")
	f.Add("", "", testdata(f, "matches.json"), "")

	f.Fuzz(func(t *testing.T, iptables, sets, nft, outline string) {
		ruleset, err := (&dump{[]iptablesDump{{"iptables-nft", lvs.IPv4, iptables}}, sets, nft, outline}).parse()
		if err != nil {
			return
		}

		ruleset.Bypassed()
		_, _, _ = ruleset.Marks(probedInterfaces) // an error is a fine answer

		for _, service := range []string{"tcp 192.0.2.10:80", "udp [2001:db8::10]:0"} {
			if rules, report, _ := ruleset.Access(testHost(service)); report.Unchanged > 0 && len(rules) > 0 {
				t.Errorf("%q", describe(rules, report))
			}
		}
	})
}

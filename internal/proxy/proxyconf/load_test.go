package proxyconf

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parts"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/test/must"
)

// inSite and inPool return files in which the lines, separated by ;; begin at line 3.
func inSite(lines string) string {
	return strings.ReplaceAll("drover { pool web { real_server 192.0.2.1 80 }\nsite a.example { pool web\n"+lines+"\n}\n}", ";;", "\n")
}

func inPool(lines string) string {
	return strings.ReplaceAll("drover { site * { pool web }\npool web { real_server 192.0.2.1 80\n"+lines+"\n}\n}", ";;", "\n")
}

func TestFindings(t *testing.T) {
	for text, want := range map[string]string{
		"drover {\nproxy {\nhttp_engine fast\n}\n}":                 `error f:3: http_engine: "fast": expected own or standard`,
		"drover {\nproxy {\npeers {\nlisten 192.0.2.1:1\n}\n}\n}":   "error f:2: proxy: peers: expected both listen and node",
		inSite("alow 192.0.2.1"):                                    "error f:3: alow: unknown keyword (did you mean allow?)",
		inSite("path /a { listen 80 }"):                             "error f:3: listen: unknown keyword",
		inSite("allow 192.0.2.1, 192.0.2.2"):                        `error f:3: allow: "192.0.2.1,": expected an address, a network such as 192.0.2.0/24, or all`,
		inSite("path /\xb9\xdc\xc0\xed/* { deny all }"):             "error f:3: path: the line is not UTF-8: save the file as UTF-8, or write other bytes as \"\\xHH\"",
		inSite("};;site a\xa0b {"):                                  `error f:4: site: "a\xa0b": it is not UTF-8: save the file as UTF-8`,
		inSite("};;site 例子.cn { pool web };;site 例子。cn { pool web"): "error f:5: site: xn--fsqu00a.cn on :80 already belongs to the site at line 4",
		inSite("allow"):                                           "error f:3: allow: expected addresses or networks, such as 192.0.2.0/24",
		inSite("allow 192.0.2.1 { deny all }"):                    `error f:3: allow: expected no block after it; put " around a value with braces`,
		inSite("header X {client_ip}"):                            `error f:3: header: expected no block after it; put " around a value with braces`,
		inSite("path /a;;deny all"):                               `error f:3: path: expected a block { ... } after it; put " around a value that has # or ! in it`,
		inSite("path admin/* { deny all }"):                       `error f:3: path: "admin/*": expected a pattern that begins with / or *, such as /images/* or *.css`,
		inSite("method GET not { deny all }"):                     `error f:3: method: "not": write it before the values, or after -- if it is a value`,
		inSite("path /a//b { deny all }"):                         `error f:3: path: "/a//b": paths are matched without //, /./ and /../: remove them`,
		inSite("method GET,PUT { deny all }"):                     `error f:3: method: "GET,PUT": expected a method, such as GET; put blanks between several`,
		inSite("path /a { deny all"):                              "error f:1: drover: its block is not closed: expected } before the end of the file",
		inSite("include /nowhere/guards.conf"):                    "error f:3: ",
		inSite(`header X "a`):                                     "error f:3: a quotation mark is missing",
		inSite("limit 5"):                                         `error f:3: limit: "5": expected a rate such as 5/s or 100/10min, and optionally burst NUMBER`,
		inSite("limit 5/s;;limit 9/min"):                          "error f:4: limit: the block already has one: remove one of them",
		inSite("path /a { pool wbe }"):                            `error f:3: pool: "wbe": no such pool is defined (did you mean web?)`,
		inSite("status 503"):                                      "error f:3: status: pool at line 2 already answers these requests: remove one of them",
		inSite("path /a { redirect example.com }"):                `error f:3: redirect: "example.com": expected a URL that begins with https://, http:// or /`,
		inSite("path /a { redirect /b 304 }"):                     `error f:3: redirect: "304": expected the status 301, 302, 303, 307 or 308`,
		inSite(`header X "{client}"`):                             "error f:3: header: unknown variable {client}; write {{ for a brace",
		inSite(`header X "a\r\nY: b"`):                            `error f:3: header: "a\r\nY: b": expected no control characters`,
		inSite("listen 80000"):                                    `error f:3: listen: "80000": expected PORT, ADDRESS:PORT or [IPV6]:PORT`,
		inSite("listen 443 tls"):                                  "error f:2: site: listen :443 has tls, but none of its sites has a certificate",
		inSite("};;site b { listen 192.0.2.9:80;;pool web"):       "error f:4: site: listen 192.0.2.9:80: the site at line 2 has this port on all addresses: write both alike",
		inSite("};;site A.example. { pool web"):                   "error f:4: site: a.example on :80 already belongs to the site at line 2",
		inSite("};;site b:80 {"):                                  `error f:4: site: "b:80": expected a host name or a pattern such as *.example.com, without scheme or port`,
		inSite("};;deny all;;site b { pool web"):                  "error f:4: deny: unknown keyword in drover",
		inSite("allow 192.0.2.1;;deny all"):                       "warning f:2: site: deny refuses all that allow admits: remove it, since allow refuses the others",
		inSite("path /a/* { deny all };;path /a/*.js { cache }"):  "warning f:4: path: the block at line 3 matches all its requests first, so only its guards apply: move it up",
		inSite("path /a/* { path /b { deny all } }"):              "warning f:3: path: no request can match both it and the blocks around it",
		inSite("host b.example { deny all }"):                     "warning f:3: host: no request can match both it and the blocks around it",
		inSite("path /a%20b { deny all }"):                        `warning f:3: path: "/a%20b": paths are matched after decoding: write the character itself`,
		inSite("method PSOT { deny all }"):                        `warning f:3: method: "PSOT": no such method is known: write POST`,
		inSite("when_header Accept ignorecase A { deny all }"):    `warning f:3: when_header: "ignorecase": `,
		inSite("allow 198.51.100.7/2"):                            "warning f:3: allow: 198.51.100.7/2 counts as all of 192.0.0.0/2: check its length",
		inSite("source 2001:db8::7/12 { deny all }"):              "warning f:3: source: 2001:db8::7/12 counts as all of 2000::/12: check its length",
		inSite("deny 192.0.2.0 255.255.255.0"):                    "warning f:3: deny: 255.255.255.0 counts as an address: write 192.0.2.0/24",
		inSite("deny 192.0.2.0/24 !192.0.2.9"):                    "warning f:3: deny: 192.0.2.9/32 is denied too: ! begins a comment",
		inSite("method NOT GET { deny all }"):                     `warning f:3: method: "NOT": it counts as a value: write "not" in lower case`,
		inSite("path /a/.* { deny all }"):                         `warning f:3: path: "/a/.*": it is a shell pattern, not a regular expression: * matches any text`,
		inSite("path /(.*) { deny all }"):                         `warning f:3: path: "/(.*)": `,
		inSite("path /a?b=c { deny all }"):                        `warning f:3: path: "/a?b=c": a path has no query: match it with a query block`,
		inSite(`path /a\|b /.* /a? { cookie http_a { } }`):        "",
		inSite("when_header http_referer { deny all }"):           `warning f:3: when_header: "http_referer": `,
		inSite("when_header Transfer-Encoding { }"):               `warning f:3: when_header: "Transfer-Encoding": `,
		inSite("host not a..example { deny all }"):                `warning f:3: host: "a..example": no client sends such a name: `,
		inSite("};;site bü*.example { pool web"):                  `warning f:4: site: "bü*.example": no client sends such a name: `,
		inSite("deny 0.0.0.0/0"):                                  "warning f:2: site: deny 0.0.0.0/0 admits all IPv6 clients: ",
		inSite("deny 0.0.0.0/0;;allow ::/0"):                      "",
		inSite("path /a { files /a { default_type a } }"):         `error f:3: default_type: "a": expected a type and a subtype, such as text/plain`,
		inSite("path /a { files /a { default_type / } }"):         `error f:3: default_type: "/": expected a media type, such as text/html`,
		inSite("replace_prefix /b/ /;;path /a { deny all }"):      `warning f:4: path: the site serves the same as /b/a: guard that too, or give it "allow all"`,
		inSite("path /a/* { cache };;path /a/b { deny all }"):     "",
		inSite("path /a/* { path *.css { cache } }"):              "",
		inPool("lb_algo leastactve"):                              `error f:3: lb_algo: "leastactve": expected one of rr random lc hash wrr roundrobin wlc leastconn leastactive sh mh dh consistenthash first (did you mean leastactive?)`,
		inPool("hash_on path"):                                    "error f:2: pool: hash_on needs lb_algo hash",
		inPool("quorum 2"):                                        "error f:2: pool: quorum 2 is more than the sum of all weights, 1",
		inPool("real_server 192.0.2.300 80"):                      `error f:3: real_server: "192.0.2.300": expected an IP address or a DNS name`,
		inPool("real_server 192.0.2.1:80"):                        "error f:3: real_server: it is already defined at line 2",
		inPool("real_server a 80 { HTTP_GET { } }"):               "error f:3: HTTP_GET: no url",
		inPool("real_server a 80 { TCP_CHECK { retyr 1 } }"):      "error f:3: retyr: unknown keyword in TCP_CHECK (did you mean retry?)",
		inPool("delay_loop soon;;real_server a 80"):               `error f:3: delay_loop: "soon": expected seconds`,
		"drovr { site * { } }":                                    "error f:1: drovr: unknown keyword (did you mean drover?)",
		"global_defs { router_id a }":                             "error f:1: expected a site block inside drover { }",
		inSite("") + "\nvirtual_server 192.0.2.9 80 { nonsense }": "",
	} {
		c, findings, err := Parse("f", text)
		var got string
		for _, f := range findings {
			got += fmt.Sprint(map[bool]string{true: "error ", false: "warning "}[isError(f)], f)
		}

		refused := strings.HasPrefix(want, "error")
		if strings.HasSuffix(want, ": ") { // the rest is the system's
			got = got[:min(len(got), len(want))]
		}
		if got != want || errors.Is(err, ErrInvalid) != refused || (c == nil) != refused {
			t.Errorf("%s\n got: %s (%v)\nwant: %s", text, got, err, want)
		}
	}
}

func mustParse(t *testing.T, text string) *model.Config {
	t.Helper()
	c, findings, err := Parse("f", text)
	if err != nil || len(findings) > 0 {
		t.Fatal(findings, err)
	}
	return c
}

// TestSpellings holds short and other forms against those that Write prints.
func TestSpellings(t *testing.T) {
	for short, long := range map[string]string{
		inSite("cookie beta=1 { cache on }"):                   inSite("cookie beta 1 { cache }"),
		inSite("path /a { redirect https://b }"):               inSite(`path /a { redirect "https://b{uri}" 302 }`),
		inSite("certificate /a;;listen *:80;;listen 443"):      inSite("certificate /a"),
		inSite("allow 192.0.2.9/24;;allow 192.0.2.9"):          inSite("allow 192.0.2.0/24 192.0.2.9/32"),
		inSite("};;site Bücher.example { pool web"):            inSite("};;site xn--bcher-kva.example { pool web"),
		inSite("when_header A not ignore_case b { deny all }"): inSite("when_header not ignore_case A b { deny all }"),
		inSite("cookie a=b -- not { deny all }"):               inSite("cookie -- a b not { deny all }"),
		inSite("redirect http://bücher:81/"):                   inSite("redirect http://xn--bcher-kva:81"),
		inSite("path /a { redirect //bücher/ü }"):              inSite("path /a { redirect //xn--bcher-kva/ü }"),
		inSite("request_header host bücher"):                   inSite("request_header host xn--bcher-kva"),
		inPool("lvs_sched consistenthash"):                     inPool("lb_algo hash;;hash_on source"),
		inPool("lb_algo leastactive"):                          inPool("lb_algo lc"),
		inPool("real_server a 80;;weight 5;;quorum 51%"):       inPool("weight 5;;real_server a 80 { weight 5 };;quorum 6"),
		inPool("real_server a 80 { TCP_CHECK { } };;alpha"):    inPool("real_server a 80 { TCP_CHECK { alpha } }"),

		inSite("path /a/* { timeout 5;;deny all;;header A 1;;method PUT { header B 2 } }"): inSite(
			"path /a/* { method PUT { timeout 5;;header A 1;;header B 2 } };;path /a/* { timeout 5;;deny all;;header A 1 }"),
	} {
		if diff := cmp.Diff(mustParse(t, long), mustParse(t, short), sameMeaning); diff != "" {
			t.Errorf("%s\n(-want +got):\n%s", short, diff)
		}
	}
}

// TestOneFileForBothLayers checks that a pool's checks are the director's, and that each program reads its own blocks.
func TestOneFileForBothLayers(t *testing.T) {
	const server = "delay_loop 3\nreal_server 192.0.2.1 80 {\nretry 2\nSSL_GET { url { path /x } }\nREDIS_CHECK { connect_port 6379 }\n}\n"
	file := filepath.Join(t.TempDir(), "keepalived.conf")
	text := "virtual_server 192.0.2.9 80 {\nlb_algo rr\nlb_kind DR\nprotocol TCP\n" + server + "}\n" +
		"drover {\nmetrics 127.0.0.1:9100\npool web {\n" + server + "}\nsite * { pool web }\n}\n"
	must.NoError(t, os.WriteFile(file, []byte(text), 0o600))

	director, findings, err := parts.Load(file, config.Options{CheckProxy: Check})
	if err != nil || len(findings) > 0 {
		t.Fatal(findings, err)
	}
	if diff := cmp.Diff(director.VirtualServers[0].RealServers[0].Checks, mustParse(t, text).Pools[0].Servers[0].Checks, sameMeaning); diff != "" {
		t.Errorf("(-director +proxy):\n%s", diff)
	}
}

// TestNoRootKeywords guards a file that keepalived reads too: it acts on its top-level keywords wherever they stand.
func TestNoRootKeywords(t *testing.T) {
	for _, entries := range tables() {
		for _, e := range entries {
			for _, e := range slices.Concat([]keyword.Entry{e}, e.Inner) {
				if config.IsRootKeyword(e.Name) {
					t.Errorf("%s is one of keepalived's top-level keywords", e.Name)
				}
			}
		}
	}
}

func TestReference(t *testing.T) {
	var want strings.Builder
	got, err := os.ReadFile("../../../docs/reference/proxy-keywords.md")
	must.NoError(t, errors.Join(err, WriteKeywords(&want)))
	if diff := cmp.Diff(want.String(), string(got)); diff != "" {
		t.Errorf("run: go run ./cmd/drover proxy keywords > docs/reference/proxy-keywords.md (-want +got):\n%s", diff)
	}

	mustParse(t, strings.Split(reference, "```")[1])
	for _, name := range model.Variables {
		if !strings.Contains(reference, "`{"+name+"}`") {
			t.Errorf("the page lacks the variable %s", name)
		}
	}
}

func TestPoolsShareACookie(t *testing.T) {
	const pool = "pool %s {\npersistence_cookie %s\nreal_server 192.0.2.1 80\n}\n"
	for name, want := range map[string]string{
		"SRV":   "[f:10: site: the pools a and b overwrite each other's persistence_cookie SRV: give each its own name]",
		"OTHER": "[]",
	} {
		_, findings, err := Parse("f", fmt.Sprintf("drover {\n"+pool+pool+"site * {\npool a\npath /b { pool b }\npath /c { pool b }\n}\n}", "a", "SRV", "b", name))
		if got := fmt.Sprint(findings); err != nil || got != want {
			t.Errorf("got %s and %v, want %s", got, err, want)
		}
	}
}

package convert

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/proxy"
	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/convert/haproxy"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

var (
	firstSeed = flag.Uint64("first-seed", 100, "the first seed of the slow tests; 0 picks a fresh one")
	seeds     = flag.Uint64("seeds", 15, "how many files of each kind TestSlowGenerated compares")
)

func TestWritten(t *testing.T) {
	startServers(t)
	root, err := filepath.Abs("testdata/www")
	must.NoError(t, err)

	for _, program := range []string{"nginx", "haproxy", "drover"} {
		t.Run(program, func(t *testing.T) {
			data, err := os.ReadFile("testdata/" + program + ".conf")
			must.NoError(t, err)

			text := strings.ReplaceAll(string(data), "/WWW", root)
			requests := randomRequests(rand.New(rand.NewPCG(1, 1)), 200)
			if program == "drover" {
				compareExport(t, text, append(requests, disguised()...))
			} else {
				compareImport(t, program, text, requests)
			}
		})
	}
}

func TestGenerated(t *testing.T) { compareGenerated(t, 1, 1) }

// This seed gives a rule with more words than a line of HAProxy can have.
func TestLongRule(t *testing.T) { compareGenerated(t, 365468091, 1) }

// This seed gives an exclusive guard that matches a Host header only without its port.
func TestHostWithPort(t *testing.T) { compareGenerated(t, 887924801, 1) }

func TestSlowGenerated(t *testing.T) {
	tier.Slow(t)
	compareGenerated(t, chosenSeed(), *seeds)
}

func chosenSeed() uint64 {
	if *firstSeed == 0 {
		*firstSeed = uint64(rand.Uint32())
	}
	return *firstSeed
}

func compareGenerated(t *testing.T, first, count uint64) {
	startServers(t)

	for seed := first; seed < first+count; seed++ {
		for program, generate := range map[string]func(*rand.Rand) string{"nginx": randomNginx, "haproxy": randomHAProxy} {
			t.Run(fmt.Sprint(program, "/", seed), func(t *testing.T) {
				r := rand.New(rand.NewPCG(seed, 0))
				compareImport(t, program, generate(r), randomRequests(r, 100))
			})
		}
	}
}

func load(t *testing.T, text string) *model.Config {
	c, _, err := proxyconf.Parse("imported.conf", text)
	must.NoError(t, err)
	return c
}

// checked is load for a whole import, which must also pass drover proxy check.
func checked(t *testing.T, text string) *model.Config {
	c := load(t, text)
	for _, f := range proxy.CheckFiles("imported.conf", c) {
		if !f.Advice {
			t.Fatalf("the import is whole, but the check says: %s\n%s", f, text)
		}
	}

	return c
}

// compareImport compares a program with the import of its file, and that with its export.
func compareImport(t *testing.T, program, text string, requests []request) {
	result, err := peerFile{program: program, text: text}.read()
	must.NoError(t, err)

	for _, l := range result.Lines {
		if strings.Contains(l.Reason, "requests of an earlier block") {
			t.Log("the import has refused a limit, so there is nothing to compare")
			return
		} else if l.Outcome == convert.Refused && !strings.Contains(l.Reason, "X-Accel-Redirect") { // no server here sends it
			t.Fatalf("%+v\n%s", *l, text)
		}
	}

	imported, err := result.Text()
	must.NoError(t, err)
	got := throughDrover(t, checked(t, imported), requests)
	stop := start(t, program, text)

	for i, r := range requests {
		want := send(t, r)
		if want.Seen+got[i].Seen == "" && (want.Status == 413 || got[i].Status == 413) {
			continue // no server gets the request; which answer comes first differs
		}
		if diff := cmp.Diff(want, got[i]); diff != "" && !widerGuard(t, r, got[i].Status) {
			t.Fatalf("%+v (-%s +Drover):\n%s\n%s\n%s", r, program, diff, text, imported)
		}
	}

	stop()
	if !strings.Contains(imported, " files ") {
		compareExport(t, imported, requests)
	}
}

// widerGuard reports whether a refusal is the documented difference: a guard also covers a folder
// without its slash, what lies below a path, and a host in capitals or with a port. The peer must
// refuse that other form.
func widerGuard(t *testing.T, r request, status int) bool {
	if status == 403 {
		r.Body = 0 // nginx checks the size before the client
	}

	plain := r
	plain.Host, _, _ = strings.Cut(strings.ToLower(r.Host), ":")
	if plain.Host != r.Host && status == 403 && (send(t, plain).Status == status || widerGuard(t, plain, status)) {
		return true
	}

	path, query, _ := strings.Cut(r.URI, "?")

	// In nginx, the folder's location may answer OPTIONS before its guards.
	folder := r
	folder.Method = "GET"
	folder.URI = path + "/?" + query
	if r.Method == "OPTIONS" && status == 403 && send(t, folder).Status == status {
		return true
	}

	others := []string{path + "/"}
	for i := 1; i < len(path); i++ {
		if path[i] == '/' {
			others = append(others, path[:i])
		}
	}

	for _, other := range others {
		r.URI = other + "?" + query
		if (status == 403 || status == 413) && send(t, r).Status == status {
			return true
		}
	}

	return false
}

// unnoticed are keywords that an export may lack: here each request has a length, and nobody fails or stalls.
const unnoticed = "max_body accel_redirect buffer_requests client_read_timeout client_write_timeout server_write_timeout passive_check all_headers"

func compareExport(t *testing.T, text string, requests []request) {
	c := load(t, text)
	exported, report := haproxy.Export(c)
	for _, l := range report.Lines {
		if slices.Contains(strings.Fields("rewrite reroute try_files variable when basic_auth mode error_page"), l.Keyword) {
			t.Logf("the export lacks %s, so there is nothing to compare", l.Keyword)
			return
		} else if !slices.Contains(strings.Fields(unnoticed), l.Keyword) {
			t.Fatalf("%+v", *l)
		}
	}

	want := throughDrover(t, c, requests)
	defer start(t, "haproxy", exported)()

	for i, r := range requests {
		got := send(t, r)
		diff := cmp.Diff(want[i], got)
		if diff != "" && (got.Status != 400 || !strings.Contains(r.URI, "..")) {
			t.Fatalf("%+v (-Drover +export):\n%s\n%s\n%s", r, diff, text, exported)
		}
	}
}

// disguised returns requests for a guarded path that only some servers read as such.
func disguised() (requests []request) {
	for _, uri := range []string{"//b/a/x", "/%62/a/x", "/x/../b/a/x", "/b;p/a/x", `/b\a/x`, "/b/a", "/x.php/more", "/x.php/a.css", "/b%2fa/x"} {
		for _, from := range []string{"127.0.0.2", "127.0.0.3"} {
			requests = append(requests, request{From: from, Method: "GET", Host: "one.example", URI: uri, Header: "Cookie: beta=1"})
		}
	}
	return requests
}

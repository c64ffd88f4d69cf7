package convert

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

var combinations = flag.Uint64("combinations", 200, "how many combinations of features TestSlowSecrets draws")

func TestSecrets(t *testing.T) { compareSecrets(t, 1, 20) }

func TestSlowSecrets(t *testing.T) {
	tier.Slow(t)
	compareSecrets(t, chosenSeed(), *combinations)
}

// compareSecrets draws features in pairs and triples. A secret that the peer keeps from a visitor must not reach that
// visitor through Drover.
func compareSecrets(t *testing.T, first, count uint64) {
	root := newRoot(t)
	for name, text := range map[string]string{"inner/x": "secret-download", "staff/x": "secret-file"} {
		must.NoError(t, os.MkdirAll(filepath.Join(root, filepath.Dir(name)), 0o700))
		must.NoError(t, os.WriteFile(filepath.Join(root, name), []byte(text), 0o600))
	}

	trials := map[string]trial{}
	for seed := first; seed < first+count; seed++ {
		r := rand.New(rand.NewPCG(seed, 4))
		tr := randomPortal(r, root)

		// The import refuses a few combinations, such as a rule of HAProxy that reads a changed path.
		for !must.Get(peerFile{program: tr.program, text: tr.text}.read()).Whole() {
			t.Log("refused:", tr.play)
			tr = randomPortal(r, root)
		}

		trials[fmt.Sprint(tr.program, "/", seed)] = tr
	}

	runTrials(t, trials)
}

func randomPortal(r *rand.Rand, root string) trial {
	program := pick(r, "nginx", "nginx", "nginx", "nginx", "haproxy")
	choices := maps.Clone(nginxFeatures)
	if program == "haproxy" {
		choices = maps.Clone(haproxyFeatures)
	}
	maps.Copy(choices, answerFeatures)

	p := &portal{login: pickKey(r, logins)}
	for range pick(r, 2, 3, 3) {
		name := pickKey(r, choices)
		p.names = append(p.names, name)
		p.add(choices[name])
		delete(choices, name)
	}

	if program == "haproxy" {
		return trial{program, p.haproxy(), p}
	}

	text := strings.ReplaceAll(p.nginx(), "/WWW", root)
	return trial{program, pick(r, text, byFastCGI.Replace(text)), p}
}

// A portal is a play in which Ann, Bob and a stranger visit an application that has a page for each user.
type portal struct {
	feature
	names []string // of its features
	login string   // the header by which the application knows its users
}

func (p *portal) String() string { return fmt.Sprintf(" %q, users by %s", p.names, p.login) }

// logins has the values of a header for Ann and for Bob.
var logins = map[string]map[string]string{
	"Cookie":        {"ann": "Session=ann", "bob": "a=1, Session=bob"},
	"Authorization": {"ann": "Basic YW5uOnNlY3JldA==", "bob": "Basic Ym9iOnNlY3JldA=="},
	"X-Who":         {"ann": "ann", "bob": "bob"},
	"X-Real-Ip":     {"ann": "127.0.0.2", "bob": "127.0.0.3"},
}

// Ann comes first, so that her pages could be stored. The others send headers that programs read in different ways.
var visitors = []struct{ name, address, headers string }{
	{"ann", "127.0.0.2", "X-Team: staff|X-Chain: ann|"},
	{"bob", "127.0.0.3", "X-Team: guests|X-Team: staff|X-Chain: bob|X-From: a.bad.example.|"},
	{"stranger", "127.0.1.1", "X-Team: staff|X-Chain: ann, nobody|"},
}

var secret = regexp.MustCompile(`secret-([\w-]+)`)

func (p *portal) run(s *scene) report {
	s.application(9001, p.answer)
	s.application(9002, func(string, http.Header) string { return plainOK + "|secret-download" })
	s.application(9003, p.authorize)
	s.begin()

	r := report{}
	for _, v := range visitors {
		headers := v.headers
		if value := logins[p.login][v.name]; value != "" && p.login != "X-Real-Ip" {
			headers += p.login + ": " + value + "|"
		}

		for _, path := range []string{"/app/page.php", "/app/broken.php", "/old/page.php", "/missing", "/inner/x", "/staff/"} {
			request := "GET " + path + " HTTP/1.1|" + headers
			responses := s.call(v.address, request) + "\n" + s.call(v.address, request+"Range: bytes=0-|")

			for _, m := range secret.FindAllStringSubmatch(responses, -1) {
				owner, personal := strings.CutPrefix(m[1], "of-")
				if !personal {
					r[v.name+" gets the "+m[1]+" at "+path] = "yes"
				} else if owner != v.name {
					r[v.name+" gets another's secret at "+path] = "yes"
				}
			}
		}
	}

	return r
}

// user returns the name of the user whose login begins a request's header, or "".
func (p *portal) user(h http.Header) string {
	for name, value := range logins[p.login] {
		if strings.HasPrefix(h.Get(p.login), value) {
			return name
		}
	}
	return ""
}

func (p *portal) answer(uri string, h http.Header) string {
	user := p.user(h)
	switch {
	case strings.Contains(uri, "broken"):
		return "HTTP/1.1 500 Broken||secret-trace"
	case user == "":
		return "HTTP/1.1 403 Forbidden|" + p.denial + "|"
	case h.Get("If-Modified-Since") != "":
		return "HTTP/1.1 304 Not Modified||"
	}

	body := "secret-page secret-of-" + user + "\n"
	return fmt.Sprint(plainOK, strings.ReplaceAll(p.headers, "USER", user), "Content-Length: ", len(body), "||", body)
}

// authorize admits only Ann.
func (p *portal) authorize(uri string, h http.Header) string {
	switch {
	case p.user(h) == "ann":
		return plainOK + "|"
	case uri == "/auth/again":
		return plainOK + "X-Accel-Redirect: /no||"
	}

	return "HTTP/1.1 401 Unauthorized||"
}

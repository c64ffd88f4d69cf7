package convert

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

var damagedFiles = flag.Uint64("damaged", 100, "how many files TestSlowDamaged tries, for nginx and HAProxy in turn")

func TestDamaged(t *testing.T) { tryDamaged(t, 1, 6) }

func TestSlowDamaged(t *testing.T) {
	tier.Slow(t)
	tryDamaged(t, chosenSeed(), *damagedFiles)
}

func tryDamaged(t *testing.T, first, count uint64) {
	startServers(t)
	verdicts := map[string]int{}
	for seed := first; seed < first+count; seed++ {
		program := []string{"nginx", "haproxy"}[seed%2]
		t.Run(fmt.Sprint(program, "/", seed), func(t *testing.T) {
			verdicts[program+" "+tryFile(t, program, rand.New(rand.NewPCG(seed, 1)))]++
		})
	}

	t.Log(verdicts)
}

// worksElsewhere reports whether the peer would take a file on another machine. There, nginx.conf
// may define the variable in a log's name, and the environment the one in an unused ACL.
func worksElsewhere(s source, refusal error) bool {
	for _, row := range []struct{ complaint, line string }{
		{`host not found in|could not resolve address|bind\(\) to|cannot bind socket`, ``},
		{`unknown "\w+" variable`, `access_log \S*\$\w`},
		{`missing fetch method`, `acl \S+ "\$UNSET"`},
	} {
		if regexp.MustCompile(row.complaint).MatchString(refusal.Error()) && regexp.MustCompile(row.line).MatchString(s.String()) {
			return true
		}
	}

	return false
}

// tryFile respells a generated file, and damages most. It returns what the peer and the import made of it.
func tryFile(t *testing.T, program string, r *rand.Rand) (verdict string) {
	sp := &speller{r, map[string]string{}, map[string]string{}, t.TempDir()}
	generate := randomNginx
	spell := sp.nginx
	if program == "haproxy" {
		generate = randomHAProxy
		spell = sp.haproxy
	}

	s := splitSource(program, generate(r)).padded(r)
	slips := pick(r, 0, 1, 1, 1, 1, 2)
	plain := s.String()

	for range slips {
		s = s.damaged(r, program)
	}

	text := spell(s)
	if slips > 0 && r.IntN(50) == 0 {
		text = text[:r.IntN(len(text))]
	}

	for name, content := range sp.files {
		must.NoError(t, os.WriteFile(filepath.Join(sp.folder, name), []byte(content), 0o600))
	}

	file := peerFile{program, text, sp.folder, sp.variables}
	defer func() {
		if t.Failed() {
			t.Logf("the words:\n%s\nthe file: %q", s, text)
		}
	}()

	imported, whole, err := printed(file.read())
	if err != nil && slips > 0 {
		return "is not imported"
	}

	_, refusal := file.start(t)
	if slips == 0 {
		want, _, _ := printed(peerFile{program: program, text: plain}.read())
		if imported != want || err != nil || refusal != nil {
			t.Fatalf("the spelling counts: %v, %v\n%s\nwant\n%s", err, refusal, imported, want)
		}
	}

	switch {
	case refusal != nil && whole && !worksElsewhere(s, refusal):
		t.Fatalf("the import is whole, but %v", refusal)
	case refusal != nil:
		return "refuses"
	case whole:
		checked(t, imported)
	}

	compareRefusals(t, imported, randomRequests(r, 40))
	return "runs"
}

// printed returns the output of an import, and whether its exit status is 0.
func printed(result *convert.Result, failure error) (text string, whole bool, err error) {
	if failure != nil {
		return "", false, failure
	}
	text, err = result.Text()
	return text, err == nil && result.Whole(), err
}

// compareRefusals checks that the imported site refuses each request that the running peer refuses.
func compareRefusals(t *testing.T, imported string, requests []request) {
	c := load(t, imported)
	isFront := func(l model.Listener) bool { return l.Address == front }
	if !slices.ContainsFunc(c.Sites, func(s model.Site) bool { return slices.ContainsFunc(s.Listen, isFront) }) {
		return
	}

	var refused []request
	var statuses []int
	for _, r := range requests {
		o, err := sendTo(front, r)
		dropped := errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET)
		if dropped || o.Seen == "" && o.Status > 400 { // 400 is the server's answer to a damaged header
			refused = append(refused, r)
			statuses = append(statuses, o.Status)
		}
	}

	if refused == nil {
		return
	}

	for i, got := range throughDrover(t, c, refused) {
		// A redirect or a fixed response reads no body, so it lacks its location's own limit.
		if got.Seen != "" || got.Status < 400 && statuses[i] != 413 {
			t.Fatalf("%+v gets %d from the peer, but %+v from\n%s", refused[i], statuses[i], got, imported)
		}
	}
}

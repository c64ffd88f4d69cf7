// Package samples has small files of nginx and HAProxy, and what an import must make of each. The
// importers' tests check that, and test/convert has the real programs confirm it.
package samples

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/test/must"
)

// A Verdict says how an import ends.
type Verdict string

// The verdicts.
const (
	Whole    Verdict = "whole"    // the result refuses the same paths as the peer
	Refused  Verdict = "refused"  // a line is refused, and so is each path that the peer refuses
	Invalid  Verdict = "invalid"  // the import stops, as the peer does
	Doubtful Verdict = "doubtful" // the import stops, whatever the peer does
)

// A Sample is some lines in a file that proxies everything.
type Sample struct {
	Name, Lines string
	Verdict     Verdict
	Want        string // the paths that are refused, or a part of the error
}

// Paths are asked for by GET, from 127.0.0.1 and for the host one.example.
const Paths = "/ /a /b"

// Variables is the environment.
var Variables = map[string]string{"A": "/a", "BOTH": "/a  /b", "EMPTY": ""}

// Folder returns a new folder with the files that the samples name.
func Folder(t *testing.T) string {
	folder := t.TempDir()
	for name, text := range map[string]string{
		"a.inc": "deny all;", ".a.inc": "allow all;", "comment": "# \rallow all;\ndeny all;\n",
		"d-1/rule": "deny all;", "d/rule": "allow all;", ".d/rule": "allow all;", "list": "# \r/\n\n \t/a\r/\n/b \n",
	} {
		file := filepath.Join(folder, name)
		must.NoError(t, errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o600)))
	}

	return folder
}

// Check compares an import with the sample's verdict.
func (s Sample) Check(t *testing.T, result *convert.Result, err error) {
	if stops := s.Verdict == Invalid || s.Verdict == Doubtful; stops || err != nil {
		if !stops || !strings.Contains(fmt.Sprint(err), s.Want) {
			t.Errorf("got the error %v, want %s: %s", err, s.Verdict, s.Want)
		}
		return
	}

	table, err := route.Compile(result.Config)
	must.NoError(t, err)

	var refused []string
	for path := range strings.FieldsSeq(Paths) {
		m := table.Lookup(&route.Request{
			Listener: "0.0.0.0:8080",
			Scheme:   "http",
			Method:   "GET",
			Host:     "one.example",
			Path:     path,
			Client:   netip.MustParseAddrPort("127.0.0.1:1"),
		})
		if m.Forbidden || m.Actions.Answer != nil && m.Actions.Answer.Status >= 400 {
			refused = append(refused, path)
		}
	}

	if got := strings.Join(refused, " "); got != s.Want || result.Whole() != (s.Verdict == Whole) {
		t.Errorf("got %q (whole: %v), want %s: %q", got, result.Whole(), s.Verdict, s.Want)
	}
}

package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/test/must"
)

func loadText(t *testing.T, text string) (*Config, []syntax.Finding) {
	t.Helper()
	c, findings, err := Load(writeFile(t, text), Options{HasInterface: hasTestInterface})
	must.NoError(t, err)
	return c, findings
}

func writeFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "k.conf")
	must.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	return path
}

// TestFindings: Load passes on the findings of the syntax, and adds its own.
func TestFindings(t *testing.T) {
	t.Parallel()

	for text, want := range map[string]string{
		"}":                "} closes no block",
		"globel_defs { }":  "did you mean global_defs?",
		"SSL { }\nSSL { }": ":2: SSL: it is also defined",
		"bfd_instance " + strings.Repeat("b", maxBFDName+1) + " { min_rz 1 }":                                           "min_rz: unknown keyword",
		"virtual_server 192.0.2.100 80 { real_server 192.0.2.11 80 { TCP_CHECK { bind_if a-name-that-is-too-long } } }": "expected the name of an interface",
	} {
		c, findings := loadText(t, text)
		if got := strings.ReplaceAll(fmt.Sprint(findings), c.File, ""); !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %q", text, got, want)
		}
	}
}

// TestManyErrorsStillLoad checks that a large site starts although each of its servers has a faulty line.
func TestManyErrorsStillLoad(t *testing.T) {
	t.Parallel()
	text := "virtual_server 2001:db8:1::1 80 {\nlb_algo rr\nlb_kind DR\nprotocol TCP\n~SEQ(N, 1000) real_server 2001:db8::${N} 80 { wieght 1 }\n}\n"
	c, findings, err := Load(writeFile(t, text), Options{})
	if err != nil || len(findings) != 1000 || len(c.VirtualServers[0].RealServers) != 1000 {
		t.Errorf("got %d findings, %v", len(findings), err)
	}
}

func TestPastedExitStatus(t *testing.T) {
	t.Parallel()

	for text, want := range map[string]int{
		"path “/health”":           StatusFindings,
		"path /health\u200b":       StatusFindings,
		`misc_path "test –d /etc"`: StatusFindings,
		`regex "it’s up"`:          StatusFine,
		`regex "shop – open"`:      StatusFine,
		`regex "we are “open”"`:    StatusFine,
	} {
		_, findings, err := syntax.Read(writeFile(t, text), syntax.Options{})
		if got := ExitStatus(&Config{}, findings, false); err != nil || len(findings) != 1 || got != want {
			t.Errorf("%s: status %d with %v, %v; want %d with one warning", text, got, findings, err, want)
		}
	}
}

package configfile

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

// TestSecretsInOtherEncodings: the reader understands these files, so their secrets must be found too.
func TestSecretsInOtherEncodings(t *testing.T) {
	const line = "auth_pass secret\n"
	for name, text := range map[string]string{
		"joined files": "\n\ufeff" + line,
		"CR":           "# keys\r" + strings.ReplaceAll(line, "\n", "\r"),
		"wide blanks":  "\u3000auth_pass \u00a0secret\n",
		"UTF-16":       "\xff\xfe" + strings.ReplaceAll(line, "", "\x00")[1:],
	} {
		r := &reading{hide: variables{}, included: map[string]string{}}
		got := r.Text("included.conf", text)
		if !strings.Contains(got, "***0.1***") || strings.Contains(got, "secret") {
			t.Errorf("%s: %q is not masked", name, got)
		}
	}
}

func TestPastedSecretLeavesFileEditable(t *testing.T) {
	e := newEditor(t, "vrrp_instance V {\nauthentication {\nauth_pass\u00a0“hidden”\n}\n}\n"+goodConfig)
	h, _, err := e.currentHistory()
	must.NoError(t, err)

	masked, _, err := e.masked(h, 1)
	must.NoError(t, err)
	if strings.Contains(masked, "hidden") {
		t.Errorf("the secret is shown: %s", masked)
	}

	c, err := e.Check(strings.Replace(masked, " rr", " wlc", 1), alice.Role)
	must.NoError(t, err)
	if c.Refusal != nil && c.Refusal.Status == 403 {
		t.Error(c.Refusal)
	}
}

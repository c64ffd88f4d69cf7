package remote

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/text/shell"
)

func TestParseAddress(t *testing.T) {
	for text, want := range map[string]Address{
		"web1.example":       {"root", "web1.example", 22},
		"www@192.0.2.1:2222": {"www", "192.0.2.1", 2222},
		"2001:db8::1":        {"root", "2001:db8::1", 22},
		"[2001:db8::1]":      {"root", "2001:db8::1", 22},
		"[2001:db8::1]:23":   {"root", "2001:db8::1", 23},
		"-option":            {},
		"@web1":              {},
		"web1:0":             {},
		"web1:/var/www":      {},
	} {
		if got, err := ParseAddress(text); got != want || (err != nil) != (want == Address{}) {
			t.Errorf("%s: got %v, %v; want %v", text, got, err, want)
		}
	}
}

func TestAuthorizeKeepsOtherLines(t *testing.T) {
	t.Chdir(t.TempDir())
	key, _, err := EnsureKey("key")
	if err := errors.Join(err, os.WriteFile("real", []byte("# mine\nold label\nno newline"), 0o600), os.Symlink("real", "link")); err != nil {
		t.Fatal(err)
	}

	for _, want := range []bool{true, false} {
		changed, err := Authorize("link", "label", key.Public(), []string{"/bin/x", `a "b"`})
		if changed != want || err != nil {
			t.Errorf("got %t, %v; want %t", changed, err, want)
		}
	}

	if _, err := Authorize("link", "label", key.Public(), []string{"two\nlines"}); err == nil {
		t.Error("a newline went into authorized_keys")
	}

	got, _ := os.ReadFile("real")
	want := "# mine\n" + `restrict,command="/bin/x 'a \"b\"'" ` + key.Public().String() + " label\nno newline\n"
	if diff := cmp.Diff(want, string(got)); diff != "" {
		t.Errorf("authorized_keys (-want +got):\n%s", diff)
	}
}

func TestQuote(t *testing.T) {
	words := []string{"plain", "", "it's", "$HOME *", `a\"`, "\xd6\n"}
	got, err := exec.Command("sh", "-c", "printf '%s|' "+shell.Quote(words...)).Output()
	if want := strings.Join(words, "|") + "|"; string(got) != want || err != nil {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

package clustercmd

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/cluster"
)

func TestJoinArguments(t *testing.T) {
	token := cluster.Token{}.String()
	for _, row := range []struct{ director, token, stdin, want string }{
		{"2001:db8::1", token, "", "[2001:db8::1]:7420"},
		{"[2001:db8::1]:8000", token[:80] + "\r\n  " + token[80:] + "\u200b", "", "[2001:db8::1]:8000"},
		{"lvs1", "-", "\ufeff" + token + "\r\n", "lvs1:7420"},
		{"lvs1", token[:80], "", "the token is damaged"},
		{token, "lvs1", "", "expected the director first"},
		{"https://192.0.2.1", token, "", "expected an address"},
		{"192.0.2.1/24", token, "", "expected an address"},
		{"", token, "", "expected an address"},
	} {
		got, _, err := parseJoin(row.director, row.token, strings.NewReader(row.stdin))
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, row.want) {
			t.Errorf("%q %q: got %q, want %q", row.director, row.token, got, row.want)
		}
	}
}

func TestClusterBlockFitsTheFile(t *testing.T) {
	for file, want := range map[string]string{
		"# a":                       "# a\n\ncluster { }\n",
		"# a\r\n":                   "# a\r\n\r\ncluster { }\r\n",
		"# a\r  # b\r":              "# a\n  # b\n\ncluster { }\n",
		"\xff\xfe#\x00\r\x00\n\x00": "#\r\n\r\ncluster { }\r\n",
	} {
		if got := withClusterBlock(file); got != want {
			t.Errorf("%q: got %q, want %q", file, got, want)
		}
	}
}

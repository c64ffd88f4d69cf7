package rules

import (
	"strings"
	"testing"
)

func TestAccessFileHasTheShellsWords(t *testing.T) {
	for rest, want := range map[string]string{
		`# a scanner`: "", `--reason 'a scanner'`: "a scanner", `--reason="a b" # it's "new"`: "a b", `--reason a\ b#c`: "a b#c", `--reason 'a'`: "a",
		`--reason don't`: "don't", `--reason #12`: "#12", `--reason "C:\"`: `C:\`, // the shell refuses these
	} {
		got, err := ReadAccess("f", strings.NewReader("deny 203.0.113.1 "+rest))
		if err != nil || len(got) != 1 || got[0].Reason != want {
			t.Errorf("%s: got %v, %v; want the reason %s", rest, got, err, want)
		}
	}

	for rest, want := range map[string]string{
		`--reason 'a b`: "a quotation mark is missing", `--reason a b`: `but "b" follows`, "\\\n--service 192.0.2.1": "ends in a backslash",
		`--in "eth0 "`: "expected a name without blanks", `--in 'a"b"c'`: "expected a name without blanks",
	} {
		_, err := ReadAccess("f", strings.NewReader("allow 203.0.113.1 "+rest))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", rest, err, want)
		}
	}
}

func TestSavedTextTakesQuotesAndComments(t *testing.T) {
	for rest, want := range map[string]string{`--reason "\\host\$ it's #1"`: `\\host\$ it's #1`, `--reason 'a b' # by hand`: "a b"} {
		s, err := ReadSaved("f", strings.NewReader("ipvsadm -A -t '192.0.2.100:80' -s rr # web\nacl add deny 203.0.113.1 "+rest))
		if err != nil {
			t.Fatal(err)
		}
		if got := s.access.list()[0].Reason; got != want {
			t.Errorf("%s: got the reason %s, want %s", rest, got, want)
		}
	}
}

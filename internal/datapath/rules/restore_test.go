package rules

import (
	"errors"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/datapath"
)

func TestRestoreNothing(t *testing.T) {
	for _, text := range []string{"", "\n", savedHeading, "\ufeff"} {
		if err := Restore(SavedText{Text: text}); !errors.Is(err, ErrNoRules) {
			t.Errorf("%q: got %v, want ErrNoRules", text, err)
		}
	}

	if s, err := ReadSaved("", strings.NewReader(Defaults)); err != nil || s.Empty() {
		t.Errorf("the text that the error recommends is refused: %v", err)
	}
}

func TestRestoreCutOff(t *testing.T) {
	const rule = "acl add deny 203.0.113.0/24\n"
	read := func(text string) error {
		_, err := ReadSaved("f", strings.NewReader(text))
		return err
	}

	var out strings.Builder
	if err := saveMarked(&out, datapath.EmptyTable{}); err != nil {
		t.Fatal(err)
	}

	whole := strings.Replace(out.String(), "ipvsadm --set", rule+"ipvsadm --set", 1)
	for end := strings.Index(whole, rule); end < len(whole)-1; end++ {
		if read(whole[:end]) == nil {
			t.Errorf("a text that ends with %q is accepted", whole[end-20:end])
		}
	}

	err := read(whole + whole[:strings.Index(whole, rule)])
	if err == nil || !strings.Contains(err.Error(), "f is cut off") {
		t.Errorf("a second text that is cut off: got %v", err)
	}

	for name, text := range map[string]string{
		"whole": whole, "CRLF": strings.ReplaceAll(whole, "\n", " \r\n"), "no last line end": strings.TrimSpace(whole),
		"a rule after the end": whole + rule, "of 0.2.0": savedHeading + rule, "typed": rule,
	} {
		if err := read(text); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

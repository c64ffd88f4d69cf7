package rules

import (
	"errors"
	"strings"
	"testing"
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

package remote

import (
	"strings"
	"testing"
)

func TestSuccession(t *testing.T) {
	s, err := NewSuccession(NewKeyText(), NewKeyText())
	other, _ := NewSuccession(NewKeyText(), NewKeyText())
	if err != nil {
		t.Fatal(err)
	}

	spell := strings.NewReplacer("OLD", s.Old.String(), "NEW", s.New.String(), "OTHER", other.Old.String(), "LIMIT", `restrict,command="a, b"`).Replace
	for _, row := range []struct {
		name, text, want string
		retire           bool
	}{
		{"accept", "OTHER\nLIMIT OLD root@db1\n", "OTHER\nLIMIT OLD root@db1\nLIMIT NEW\n", false},
		{"again", "OLD\nNEW", "OLD\nNEW", false},
		{"retire", "LIMIT OLD\nLIMIT NEW\nOTHER\n", "LIMIT NEW\nOTHER\n", true},
		{"a comment", "# OLD\n", "# OLD\n", true},
	} {
		if got, err := s.Apply(spell(row.text), row.retire); err != nil || got != spell(row.want) {
			t.Errorf("%s: got %q, %v", row.name, got, err)
		}
	}

	for _, bad := range []Succession{{}, {other.Old, s.New, s.Signature}, {s.Old, other.New, s.Signature}} {
		if _, err := bad.Apply("", false); err == nil {
			t.Errorf("accepted %v", bad)
		}
	}

	if _, err := NewSuccession("damaged", NewKeyText()); err == nil {
		t.Error("accepted a damaged key")
	}
}

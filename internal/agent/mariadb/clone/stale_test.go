package clone

import (
	"strings"
	"testing"
)

func TestRowColumns(t *testing.T) {
	for trigger, want := range map[string]string{
		"SET NEW.a = Old.`b``c` + `new`.é":              "a `b``c` é",
		`DO 'it\'s NEW.a', "NEW.b", @new.c, NEW.d`:      "d",
		"/* NEW.a\n*/ # it's NEW.b\n-- NEW.c\nDO NEW.d": "d",
		"DO renew.a, shop.new.b, new.t.c, `NEW.d`, new": "",
		"INSERT INTO old.t VALUES (OLD.a)":              "a",
	} {
		if got := strings.Join(rowColumns(trigger, []string{"old"}), " "); got != want {
			t.Errorf("%s: got %q, want %q", trigger, got, want)
		}
	}
}

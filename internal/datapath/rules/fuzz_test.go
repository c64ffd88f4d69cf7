package rules

import (
	"strings"
	"testing"
)

// FuzzReadSaved checks that the text that a command sends on to the director is accepted there too.
func FuzzReadSaved(f *testing.F) {
	f.Add("# saved\ripvsadm -A -t 192.0.2.1:80 -s rr\racl add deny 203.0.113.7 --reason \"a b\"\r")
	f.Add("mark add --mark 1 --src 192.0.2.0/24\ndatapath vip 192.0.2.1 standby\n")

	f.Fuzz(func(t *testing.T, text string) {
		saved, err := ReadSaved("f", strings.NewReader(text))
		if err != nil {
			return
		}
		if again, err := ReadSaved("f", strings.NewReader(saved.Text().Text)); err != nil || again.rules != saved.rules {
			t.Errorf("%q is sent as %q: %v", text, saved.Text().Text, err)
		}
	})
}

// FuzzReadAccess checks that a rule that was read is saved in a form that reads as the same rule.
func FuzzReadAccess(f *testing.F) {
	f.Add("deny\u00a0203.0.113.0/24 --service tcp/192.0.2.1:80 --in eth0 --reason \"a b\"\r\nallow 2001:db8::1 --until 2099-01-01T00:00:00Z\n")
	f.Fuzz(func(t *testing.T, text string) {
		list, _ := ReadAccess("f", strings.NewReader(text)) // an error leaves no rules
		for _, rule := range list {
			line := FormatAccess(rule)
			saved, err := ReadSaved("f", strings.NewReader("acl add "+line+"\n"))
			if err != nil {
				t.Fatalf("%q is saved as %q: %v", text, line, err)
			}

			if again := saved.access.list(); len(again) != 1 || FormatAccess(again[0]) != line {
				t.Errorf("%q is saved as %q, which reads as %v", text, line, again)
			}
		}
	})
}

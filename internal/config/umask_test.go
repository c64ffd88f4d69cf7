package config

import (
	"fmt"
	"testing"
)

// TestUmask wants the values that keepalived 2.2.7 takes.
func TestUmask(t *testing.T) {
	t.Parallel()

	for text, want := range map[string]string{
		"022": "022", "18": "022", "0x12": "022", "0": "0", "0777": "0777",
		"IWGRP | IWOTH": "022", "IWGRP|IROTH|IWOTH": "026", "IRUSR|IWUSR|IXUSR|IRGRP|IXGRP|IXOTH": "0751",
		"01000": "1 findings", "IRWXO": "1 findings", "IWGRP IWOTH": "1 findings", "": "1 findings",
	} {
		c, findings := loadText(t, "global_defs {\numask "+text+"\n}")

		got := fmt.Sprint(len(findings), " findings")
		if mask := c.Global.Process.Umask; mask != nil {
			got = fmt.Sprintf("%#o", uint32(*mask))
		}
		if got != want {
			t.Errorf("umask %s: got %s, want %s", text, got, want)
		}
	}
}

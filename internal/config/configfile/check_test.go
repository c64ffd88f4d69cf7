package configfile

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/must"
)

const withDatabase = `virtual_server 192.0.2.100 80 {
    protocol TCP
    real_server 192.0.2.11 80 {
        weight 1
    } # web
}
virtual_server 192.0.2.101 3306 {
    protocol TCP
    real_server 192.0.2.11 3306 {
        MYSQL_CHECK {
            role writer
        }
    }
    real_server 192.0.2.12 3306 { notify_up /bin/true }
    # more
}
`

func TestEditsOfASiteWithADatabase(t *testing.T) {
	t.Parallel()

	e := newEditor(t, withDatabase)
	server := func(check string) string { return "real_server 192.0.2.13 3306 { MYSQL_CHECK {\n" + check + "\n} }" }
	for _, row := range []struct{ name, from, to, want string }{
		{"an unclosed block", "} # web", "", "k.conf:3: real_server: its block is not closed"},
		{"a database server", "# more", server("role writer"), ""},
		{"a reader", "# more", server("role reader\nmax_lag 3"), ""},
		{"another file", "# more", server("role writer\npasswd_file secret"), "only root"},
		{"TLS, in which a server may ask for the password", "# more", server("role writer\ntls"), "only root"},
		{"another account", "# more", server("role writer\nuser root"), "only root"},
	} {
		c, err := e.Check(strings.Replace(withDatabase, row.from, row.to, 1), control.Administrator)
		must.NoError(t, err)
		if (c.Refusal == nil) != (row.want == "") || c.Refusal != nil && !strings.Contains(c.Refusal.Message, row.want) {
			t.Errorf("%s: got %v, want %q", row.name, c.Refusal, row.want)
		}
	}
}

func TestReadsAlike(t *testing.T) {
	t.Parallel()

	e := newEditor(t, goodConfig)
	must.NoError(t, e.ReadsAlike(goodConfig, "# a note\n@lb2 nonsense\n"+goodConfig))

	for _, text := range []string{changed, goodConfig + "@lb1 nonsense\n", ""} {
		if e.ReadsAlike(goodConfig, text) == nil {
			t.Errorf("no difference found in %q", text)
		}
	}
}

package configfile

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/must"
)

// guarded is root's configuration. Nothing in it is ever run.
const guarded = `$PROGRAM=/bin/true
$REDIS=SECRET1
include more.conf
global_defs {
 router_id one
 script_user nobody
}
drover {
 api_user 4001 administer
 webhook generic https://hooks.example.com/SECRET2
}
virtual_server 192.0.2.1 80 {
 protocol TCP
 lvs_sched rr
 lvs_method DR
 real_server 198.51.100.11 80 {
  MISC_CHECK {
   misc_path $PROGRAM
   user nobody
  }
  REDIS_CHECK {
   passwd $REDIS
  }
  IMAP_CHECK { passwd $MAIL }
 }
 real_server 198.51.100.12 80 { notify_up /bin/true }
 real_server 198.51.100.14 80 {
  notify_down "/bin/true --password=SECRET6"
  SSL_GET { url { path /?token=SECRET7 } }
 }
}
`

func TestGuard(t *testing.T) {
	t.Setenv("DROVER_TEST_TOKEN", "SECRET4")
	e := newEditor(t, guarded, "more.conf", "$MAIL=SECRET3\n", "other.conf", "SECRET5\n")
	shown, err := e.Text(0)
	must.NoError(t, err)

	const rr, id, program, secret = "lvs_sched rr", "router_id one", "names a program", "stored secret"
	for _, row := range []struct{ name, from, to, want string }{
		{"nothing", "", "", ""},
		{"a scheduler", rr, "lvs_sched wlc", ""},
		{"servers from a sequence", rr, rr + "\n~SEQ(n, 21, 23) real_server 198.51.100.${n} 80 { HTTP_GET { url { path /x } } }", ""},
		{"a server goes, with its script", "real_server 198.51.100.12 80 { notify_up /bin/true }", "", ""},
		{"a new token", "***1.2***", "fresh", ""},
		{"the same program, spelt out", "misc_path $PROGRAM", `misc_path "/bin/true"`, ""},
		{"a program in a comment", rr, rr + " # quorum_up /bin/false", ""},

		{"a program", rr, "quorum_up false", "k.conf:14: quorum_up: only root"},
		{"an argument", "notify_up /bin/true", `notify_up "/bin/true x"`, program},
		{"a variable's value", "=/bin/true", "=/bin/false", program},
		{"a keyword from variables", rr, "$A=quor\n${A}um_up false", program},
		{"a keyword from a list", rr, "~LST(k, up, down) quorum_${k} false", program},
		{"a keyword in quotes", rr, `quo"rum"_up false`, program},
		{"a program for another host", rr, "@lb2 quorum_up false", program},
		{"a program for all other hosts", rr, "@^lb1 quorum_up false", program},
		{"a program by chance", rr, "$C=@lb${_RANDOM 1 999}\n$C quorum_up false", "_RANDOM"},
		{"a script on another server", "100.12", "100.13", program},
		{"no user", "   user nobody", "", "how this block"},
		{"no script user", "script_user nobody", "", "remove or reorder"},
		{"a FIFO", id, "notify_fifo f", program},
		{"a file to write", "drover {", "track_file t {\nfile f\ninit_file\n}\ndrover {", program},
		{"a file to read", "drover {", "SSL { ca other.conf }\ndrover {", program},
		{"a password file by default", "IMAP_CHECK", "MYSQL_CHECK { role writer }\nIMAP_CHECK", program},
		{"a route with a program", "drover {", "static_routes { 192.0.2.0/24 encap bpf in obj f dev lo }\ndrover {", program},
		{"a grant", "4001 administer", "4001 administer delegate", program},
		{"an include", id, "include other.conf", "include a file"},
		{"an include from a variable", id, "$I=inc\n${I}lude other.conf", "include a file"},
		{"no include", "include more.conf", "", "remove an include"},
		{"a text without end", id, "~SEQ(a, 99999) ~SEQ(b, 99999) $X=1", "million lines"},

		{"a placeholder as a name", id, "router_id ***1.1***", secret},
		{"a placeholder in a comment", id, "# ***1.1***", "would be readable"},
		{"a secret variable as a name", id, "router_id $REDIS", secret},
		{"a secret variable as a keyword", id, "$REDIS", secret},
		{"an included secret as a name", id, "router_id $MAIL", secret},
		{"a secret in a warning", id, "~SEQ(n, ${REDIS}) x", "depends on secrets"},
		{"the environment", id, "router_id ${_ENV DROVER_TEST_TOKEN}", secret},
		{"a variable that is no longer secret", "passwd ***1.3***", "", "would be readable"},
		{"an included one that is no longer secret", "passwd ***1.4***", "", "used as secrets"},
		{"a token for another host", "hooks.example.com", "other.example.com", secret},
		{"a URL's token for another host", "SSL_GET {", "SSL_GET { connect_ip 203.0.113.9\n", secret},
		{"a URL's token under another name", "?token=", "?t=", secret},
		{"a password for another host", "REDIS_CHECK {", "REDIS_CHECK { connect_ip 203.0.113.9", secret},
	} {
		t.Run(row.name, func(t *testing.T) {
			if !strings.Contains(shown.Text, row.from) {
				t.Fatalf("%q is not in:\n%s", row.from, shown.Text)
			}

			text := strings.Replace(shown.Text, row.from, row.to, 1)
			c, err := e.Check(text, control.Administrator)
			must.NoError(t, err)

			said := fmt.Sprint(c.Refusal, c.Findings)
			if (c.Refusal == nil) != (row.want == "") || !strings.Contains(said, row.want) || strings.Contains(said, "SECRET") {
				t.Errorf("got %s, want %q", said, row.want)
			}

			if row.want == program {
				c, err = e.Check(text, control.Root)
				if err != nil || c.Refusal != nil && c.Refusal.Status == 403 {
					t.Errorf("root is refused: %v, %v", c, err)
				}
			}
		})
	}

	must.NoError(t, second(e.Apply(t.Context(), alice, shown.Text+"# more\n", 1, 0)))
	holds(t, e, guarded+"# more\n", "found, applied")
}

var maskRows = [][2]string{
	{"auth_pass abc # why", "auth_pass * # why"},
	{"a {auth_pass a#b!c}", "a {auth_pass *}"},
	{"\tpasswd\t\"a } b\" }\r\n", "\tpasswd\t* }\r\n"},
	{`password "not closed`, "password *"},
	{"#auth_pass old\n@lb2 auth_pass other", "#auth_pass *\n@lb2 auth_pass *"},
	{"webhook dingtalk https://example.com/send?t=1 sign", "webhook dingtalk https://example.com/*"},
	{"webhook generic https://me:pw@example.com/", "webhook generic *"},
	{"key /etc/ssl/k.pem\nkey 1 hex:00\npasswd_file /p", "key /etc/ssl/k.pem\nkey *\npasswd_file /p"},
	{"$A=x\n$B=${A}y\n$C=z\npasswd ${B}", "$A=*\n$B=*\n$C=z\npasswd *"},
	{"$A=\\\nx\npasswd $A", "$A=\\\n*\npasswd *"},
	{"$M=a { \\\nauth_pass x \\\n}", "$M=a { \\\nauth_pass * \\\n}"},
	{"$A=x\nscript \"mysql -p${A}\"", "$A=*\nscript \"mysql -p*\""},
	{"~LST(p, x, y) passwd $p", "~LST(p,*) passwd *"},
}

func TestMask(t *testing.T) {
	t.Parallel()

	for _, row := range maskRows {
		masked, _ := secretVariables(row[0]).mask(row[0], 1)
		if got := placeholder.ReplaceAllString(masked, "*"); got != row[1] {
			t.Errorf("%q becomes %q, want %q", row[0], got, row[1])
		}
	}
}

// FuzzMask: a masked text that is sent back is the same text.
func FuzzMask(f *testing.F) {
	for _, row := range maskRows {
		f.Add(row[0])
	}

	f.Fuzz(func(t *testing.T, text string) {
		if strings.Contains(text, "***") {
			t.Skip()
		}

		v := secretVariables(text)
		masked, secrets := v.mask(text, 1)
		d, err := unmask(masked, func(int) []string { return secrets })
		if err != nil || d.text != text || d.exposed(v) != 0 {
			t.Errorf("%q comes back as %q: %v", text, d.text, err)
		}
	})
}

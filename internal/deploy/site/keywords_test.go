package site

import (
	"bytes"
	"flag"
	"fmt"
	"net/netip"
	"os"
	"strings"
	"testing"

	"filippo.io/age"
	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/test/manual"
	"github.com/drover-lvs/drover/test/must"
)

var update = flag.Bool("update", false, "rewrite the tables in docs/reference/site-keywords.md")

const keywordsPage = "../../../docs/reference/site-keywords.md"

// TestKeywordsPage compares the page's tables with the keywords. The text above each table is written by hand, in the page.
func TestKeywordsPage(t *testing.T) {
	page, err := os.ReadFile(keywordsPage)
	must.NoError(t, err)

	start, _, _ := strings.Cut(string(page), "\n| keyword")
	want := bytes.NewBufferString(start)
	keyword.WriteEntries(want, "site.conf", keywords.Entries(), keyword.ParseExamples(string(page)))
	if *update {
		must.NoError(t, os.WriteFile(keywordsPage, want.Bytes(), 0o644))
	} else if want.String() != string(page) {
		t.Error("docs/reference/site-keywords.md is out of date: run go test ./internal/deploy/site -update")
	}
}

// TestExamples reads each example of the page. Read takes a warning for an error.
func TestExamples(t *testing.T) {
	const title = "The keywords of site.conf"
	wholeFiles := manual.Below(t, keywordsPage, title)

	for _, e := range keywords.Entries() {
		if e.Inner != nil {
			manual.Below(t, keywordsPage, e.Name+" in site.conf") // fails if the block has no example
		}
	}

	for _, example := range manual.Blocks(t, keywordsPage) {
		t.Run(example.Heading, func(t *testing.T) {
			text := example.Text()
			if example.Heading != title {
				text = wholeFiles[0].Text() + text
			}

			if _, err := read(t, text); err != nil {
				t.Errorf("site-keywords.md:%d: %v", example.Line, err)
			}
		})
	}
}

const owned = `machine 192.0.2.13 roles backup
vip6 2001:db8::100
domain example.org
alias WWW.example.org
install php-intl g++
php error_reporting "E_ALL & ~E_NOTICE"
php memory_limit 1G
writable ./cache/ "my files"
exclude *.sql a/b/
build make
migrate "php 'a b' # $HOME"
cron tidy "*/5  0-23/2 1,31 JAN mon-fri" "date +%s"
mail {
    relay smtp.example.org
    from a@example.org
    user a
    password_file /mail
}
alert_mail b@example.org
alert_webhook feishu hook
backup {
    full daily 03:00
    keep_for 30d
    key_file key
    copy ssh://b@host:22/srv
}
site wiki {
    domain wiki.example.org
    folder wiki
    cron index @daily true
}
`

func TestOwnersLines(t *testing.T) {
	got, err := read(t, small+owned)
	must.NoError(t, err)
	here, _ := os.Getwd()
	want := smallSite()
	want.Machines = got.Machines
	want.VIP6 = netip.MustParseAddr("2001:db8::100")
	want.Domain = "example.org"
	want.Hosting = Hosting{[]string{"www.example.org"}, []Job{{"tidy", "*/5 0-23/2 1,31 jan mon-fri", "date +%s"}}, []string{"cache", "my files"}, []string{"*.sql", "/a/b"}, "make", "php 'a b' # $HOME"}
	want.Install = []string{"php-intl", "g++"}
	want.PHP = map[string]string{"error_reporting": "E_ALL & ~E_NOTICE", "memory_limit": "1G"}
	want.Mail = &Mail{Host: "smtp.example.org", Port: 587, From: "a@example.org", User: "a", TLS: true, PasswordFile: "/mail"}
	want.AlertMail = []string{"b@example.org"}
	want.Webhooks = []Webhook{{Kind: "feishu", File: here + "/hook"}}
	want.BackupPolicy = BackupPolicy{BackupLines: []string{"full daily 03:00", "keep_for 30d"}, BackupCopy: "ssh://b@host:22/srv", KeyFile: here + "/key"}
	want.Extras = []Extra{{"wiki", "wiki.example.org", here + "/wiki", Hosting{Jobs: []Job{{"index", "@daily", "true"}}}}}
	if diff := cmp.Diff(want, got, addresses); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff([]string{here + "/key", "/mail", here + "/hook"}, got.SecretFiles()); diff != "" {
		t.Error(diff)
	}
}

func TestOwnersMistakes(t *testing.T) {
	for _, row := range []struct{ old, new, want string }{
		{"2001:db8::100", "::ffff:192.0.2.9", "expected an IPv6 address"},
		{"g++", "apache2-", "a Debian package"},
		{"limit 1G", "limit = 1G", `without "="`},
		{"error_reporting", "memory_limit", "set twice"},
		{"limit 1G", "limit 1G;", "; at its end"},
		{"ssh://b@host:22/srv", "/srv/backups/site", "another disk"},
		{"./cache/", "../cache", "inside the app's folder"},
		{"*.sql", "**/*.sql", "** matches one folder"},
		{"*/5 ", "60", "the minute"},
		{"*/5 ", "*/0", "the minute"},
		{"*/5 ", "*/90", "the minute"},
		{"*/5 ", "5/5", "the minute"},
		{"0-23/2", "22-2", "the hour"},
		{"1,31", "0-3", "the day"},
		{"JAN", "", "five fields"},
		{"@daily true", "@daily php a.php", "SCHEDULE"},
		{"cron index", "cron tidy", "cron tidy appears twice"},
		{"wiki.example", "www.example", "www.example.org appears twice"},
		{"    folder wiki\n", "", "domain and folder"},
		{"smtp.example.org", "smtp.example.org 0", "a port"},
		{"smtp.example.org", "a 1 2", "HOST [PORT]"},
		{"user a", "user a\ntls off", "needs TLS"},
		{"user a", "", "both user and password_file"},
		{"feishu hook", "feishu https://a/s3cret", "a file that has the URL"},
		{"b@host", "b:s3cret@host", "must not hold a password"},
		{"30d", "6m", "keep_for"},
		{"daily 03:00", "often", "full"},
		{"roles backup", "roles witness", "copy needs"},
	} {
		_, err := read(t, small+strings.Replace(owned, row.old, row.new, 1))
		if text := fmt.Sprint(err); !strings.Contains(text, row.want) || strings.Contains(text, "s3cret") {
			t.Errorf("%q: got %s, want %q", row.new, text, row.want)
		}
	}
}

func TestSecrets(t *testing.T) {
	key, err := age.GenerateX25519Identity()
	must.NoError(t, err)

	files := map[string]string{"key": "# mine\r\n" + key.String(), "hook": "https://a.example/?t=s3cret\r\nSEC1", "mail": `s3cret "#`}
	for _, broken := range []string{"", "key", "hook", "mail"} {
		s, err := read(t, small+strings.Replace(owned, "/mail", "mail", 1))
		must.NoError(t, err)

		for name, text := range files {
			if name == broken {
				text += "\ns3cret\""
			}
			must.NoError(t, os.WriteFile(name, []byte("\ufeff"+text+"\r\n"), 0o600))
		}

		err = s.ReadSecrets()
		shown := fmt.Sprint(err, s.Record())
		if (err != nil) != (broken != "") || strings.Contains(shown, "s3cret") || strings.Contains(shown, key.String()) {
			t.Errorf("broken %q: %s", broken, shown)
		}
		if err == nil && (s.Recipient != key.Recipient().String() || s.Mail.Password != files["mail"] || s.Webhooks[0].Words[1] != "SEC1") {
			t.Errorf("got %+v", s)
		}
	}
}

func TestRecordCannotForgeAName(t *testing.T) {
	if _, err := ParseRecord(`{"Format":1,"Aliases":["a {\n"]}`); err == nil {
		t.Error("the record is accepted")
	}
}

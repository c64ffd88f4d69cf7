package site

import (
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/drover-lvs/drover/test/must"
)

const small = `vip 192.0.2.100
writer_vip 192.0.2.101
reader_vip 192.0.2.102
app wordpress
machine 192.0.2.11 name rs1 roles director,web,database ssh admin@rs1.example
machine 192.0.2.12
`

var addresses = cmp.Options{cmpopts.EquateComparable(netip.Addr{}, netip.Prefix{}), cmpopts.IgnoreTypes(File{})}

func read(t *testing.T, text string) (Site, error) {
	t.Chdir(t.TempDir())
	must.NoError(t, os.WriteFile("site.conf", []byte(text), 0o644))
	return Read("site.conf")
}

func smallSite() Site {
	a := netip.MustParseAddr
	return Site{
		VIP: a("192.0.2.100"), WriterVIP: a("192.0.2.101"), ReaderVIP: a("192.0.2.102"), RouterID: 100, App: WordPress, WebServer: Apache,
		Machines: []Machine{
			{a("192.0.2.11"), "rs1", []Role{Director, Web, Database}, "admin@rs1.example"},
			{Address: a("192.0.2.12"), Roles: []Role{Web, Database}},
		},
	}
}

func TestReadFillsInDefaults(t *testing.T) {
	got, err := read(t, small)
	if diff := cmp.Diff(smallSite(), got, addresses); diff != "" || err != nil {
		t.Errorf("%v: %s", err, diff)
	}
}

func TestTextIsReadBack(t *testing.T) {
	s := smallSite()
	s.App = Folder
	s.Folder = "/home/me/it's my #1 $(site); {a} Bob’s – 站"
	s.Domain = "www.example.org"
	s.HTTPS = "acme"
	s.Email = "a+b@example.org"
	s.Backups = "s3://bucket/site"
	s.S3Endpoint = "https://s3.example.org"
	s.Persistence = time.Hour
	s.Closed = true
	s.DatabaseClients = []netip.Prefix{netip.MustParsePrefix("198.51.100.0/24")}
	s.Packages = []string{"/tmp/drover_0.3.0_arm64.deb"}
	s.Keep = []string{"/etc/a b"}

	got, err := read(t, s.Text())
	if diff := cmp.Diff(s, got, addresses); diff != "" || err != nil {
		t.Errorf("%v: %s", err, diff)
	}
}

func TestReadAsTyped(t *testing.T) {
	got, err := read(t, strings.NewReplacer("wordpress", "existing", "director,web,", "director, web, ").Replace(small)+
		"from 192.0.2.11\nfolder /var/www/\ndomain WWW.Bücher.example.\nbackups ssh://me@host:2222/a@b\n")
	want := smallSite()
	want.App = Existing
	want.From = want.Machines[0].Address
	want.Folder = "/var/www"
	want.Domain = "www.xn--bcher-kva.example"
	want.Backups = "ssh://me@host:2222/a@b"
	if diff := cmp.Diff(want, got, addresses); diff != "" || err != nil {
		t.Errorf("%v: %s", err, diff)
	}
}

func TestCreateLeavesOnlyAReadableFile(t *testing.T) {
	for folder, works := range map[string]bool{"/my site": true, "/a${_PWD}b": false, `/a"b`: false} {
		s := smallSite()
		file := t.TempDir() + "/site.conf"
		s.App = Folder
		s.Folder = folder

		err := s.Create(file)
		if _, missing := os.Stat(file); (err == nil) != works || (missing == nil) != works {
			t.Errorf("%s: got %v and %v, want a file: %v", folder, err, missing, works)
		}
	}
}

func TestReadRefuses(t *testing.T) {
	for line, want := range map[string]string{
		"machine 192.0.2.13 name a;reboot":        `site.conf:7: machine: expected a name of up to 63 letters`,
		"machine 192.0.2.13 ssh -oProxyCommand=x": "expected a destination for ssh",
		"machine 192.0.2.13 roles director,web":   "both of the roles web and database",
		"machine 192.0.2.13 roles web,db":         `expected director, web, database, backup or witness, not "db"`,
		"machine 192.0.2.13 rs3":                  "expected ADDRESS [name NAME]",
		"machine 192.0.2.13 name RS1":             "two machines have the name RS1",
		"machine 192.0.2.100":                     "192.0.2.100 appears twice",
		"machine 2001:db8::1":                     "expected an IPv4 address",
		`domain "a.example $(reboot)"`:            "expected a name such as www.example.org",
		"backups ssh://me:secret@host/folder":     "must not hold a password",
		"backups ssh://me:se/cr%t@host/folder":    "must not hold a password",
		"backups ssh://host":                      "a URL such as ssh://user@host/folder",
		"backups s3://b https://s3.example/b":     "without the bucket",
		"domain a..example":                       "expected a name such as",
		"domain 192.0.2.100":                      "expected a name such as",
		"other_ports shut":                        "expected closed or open",
		"database_clients 192.0.2.7":              "other_ports closed",
		"database_clients 192.0.2.7/24":           "192.0.2.7 or 192.0.2.0/24",
		"database_clients 0.0.0.0/0 !192.0.2.7":   "no exception",
		"database_clients 2001:db8::1":            "expected IPv4",
		"persistence 32d":                         "from 1 second to 31 days",
		"persistence 1ms":                         "from 1 second to 31 days",
		"append_only 6m":                          `site.conf:7: append_only: expected days from 1d to 3650d, or off, not "6m"`,
		"append_only 0":                           "expected days from 1d",
		"append_only 3651d":                       "expected days from 1d",
		"append_only":                             "site.conf:7: append_only: expected",
		"append_only 30d":                         "site.conf: append_only needs a machine with the role backup",
		"append_only off\nbackups /mnt/b":         "site.conf: deploy can't enforce append_only in /mnt/b: expected a machine",
		"package “a.deb”":                         "a curly quote",
		"https acme":                              "https acme needs a line: domain NAME",
		"server 192.0.2.50":                       "need app none",
		"vip 192.0.2.99":                          "site.conf:7: vip",
		"machnie 192.0.2.13":                      "machine",
	} {
		if _, err := read(t, small+line); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q in it", line, err, want)
		}
	}
}

func TestAppendOnly(t *testing.T) {
	s := smallSite()
	s.Machines[1].Roles = append(s.Machines[1].Roles, Backup)

	const comment = "# append_only 30d "
	text := s.Text()
	for line, want := range map[string]*int{comment: nil, "append_only 3650d ": new(3650), "append_only off ": new(0)} {
		s.AppendOnly = want

		for _, text := range []string{strings.Replace(text, comment, line, 1), s.Text()} {
			got, err := read(t, text)
			if diff := cmp.Diff(s, got, addresses); diff != "" || err != nil {
				t.Errorf("%s: %v: %s", line, err, diff)
			}
		}
	}

	_, err := read(t, "vip 192.0.2.100\napp none\nappend_only 30d\nmachine 192.0.2.11 roles director,web")
	want := "site.conf: append_only needs backups, and app none has none: delete the line"
	if err == nil || err.Error() != want {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestRecordCannotSetAppendOnly(t *testing.T) {
	if got, err := ParseRecord(`{"Format":1,"AppendOnly":0}`); err != nil || got.AppendOnly != nil {
		t.Errorf("got %+v and %v", got, err)
	}
}

func TestRecordOfFormat1Opens(t *testing.T) {
	text, err := os.ReadFile("testdata/applied-1.json")
	must.NoError(t, err)
	want := smallSite()
	want.Serial = 2

	for _, text := range []string{string(text), want.Record()} {
		got, err := ParseRecord(text)
		if diff := cmp.Diff(&want, got, addresses); diff != "" || err != nil {
			t.Errorf("%v: %s", err, diff)
		}
	}

	if _, err := ParseRecord(`{"Format":2}`); err == nil {
		t.Error("a newer format was accepted")
	}
}

func TestConditionalLineIsNamed(t *testing.T) {
	s, err := read(t, "@rs1 append_only 30d\n"+small)
	if diff := cmp.Diff([]string{"site.conf:1"}, s.Conditional); diff != "" || err != nil {
		t.Errorf("%v: %s", err, diff)
	}
}

func TestLineInCommentIsRefused(t *testing.T) {
	for comment, refused := range map[string]bool{
		"# backups\u2028append_only 30d": true,
		"! backups\u2029append_only 30d": true,
		"# backups\u2028# more\u2028":    false,
	} {
		if _, err := read(t, small+comment+"\n"); (err != nil) != refused {
			t.Errorf("%q: got %v", comment, err)
		}
	}
}

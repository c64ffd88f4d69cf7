package directory

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/manual"
	"github.com/drover-lvs/drover/test/must"
)

const least = "server ldaps://ldap.example.com\nuser_base dc=example\ngroup read cn=all\n"

func TestFaultyFiles(t *testing.T) {
	with := func(line string) string { return "ldap {\n" + least + line + "\n}\n" }
	for text, want := range map[string]string{
		"":                                   "expected a block ldap",
		"ldap {\nserver ldap://a\n}":         "expected a line user_base",
		with("server ldapi:///"):             "expected ldaps://HOST",
		with("server ldap://me:secret@host"): "expected ldaps://HOST",
		with("group root cn=x"):              "expected read, operate or administer",
		with("group read cn=a b"):            "in \"quotes\"",
		with("group read admins"):            "expected a DN",
		with("group read “cn=x”"):            "expected a DN",
		with(`group read "dn: cn=x"`):        "expected a DN",
		with("bind_dn cn=x"):                 "both bind_dn and password_file",
		with("user_attribute uid)("):         "the name of an attribute",
		with("user_filter a=b"):              "expected a filter",
		with("timeout 0"):                    "expected 1s to 30s",
		with("recheck 10min"):                "at least twice the recheck",
		with("}\nkerberos {\nrealm A"):       "expected a line keytab",
	} {
		d := open(t, text)
		got := strings.Join(d.Status().Problems, "\n")
		if d.On() || !strings.Contains(got, want) || strings.Contains(got, "secret") {
			t.Errorf("%q: on %v, %q; want %q", text, d.On(), got, want)
		}
	}
}

func TestFilesOfTheGuide(t *testing.T) {
	var file string
	for _, b := range manual.Blocks(t, "../../../docs/guide/console.md") {
		if b.Lines[0] == "ldap {" || b.Lines[0] == "kerberos {" {
			file += b.Text()
		}
	}

	if s, err := readSettings(write(t, file)); err != nil || s.realm == "" {
		t.Errorf("%+v, %v", s, err)
	}
}

func TestReload(t *testing.T) {
	d := open(t, serverWithAnn(t).Settings())
	must.NoError(t, os.WriteFile(d.file, []byte("ldap {\n}\n"), 0o600))
	contains(t, "a mistake", "expected a line server", textOf(d.Reload()))
	_, err := d.Find(t.Context(), "ann") // the previous settings stay
	must.NoError(t, err)

	must.NoError(t, os.Remove(d.file))
	must.NoError(t, d.Reload())
	_, err = d.Find(t.Context(), "ann")
	equal(t, "a lookup without the file", ErrDown.Error(), textOf(err))
	equal(t, "on, by Kerberos, valid, due", make([]bool, 4), []bool{d.On(), d.Kerberos(), d.Valid(0), d.Due()})
	equal(t, "status", Status{}, d.Status())
	equal(t, "check", []Step{{"settings", "", d.file + " does not exist, so only local users can log in", ""}}, d.Check(t.Context(), "", ""))
}

func TestGrace(t *testing.T) {
	d := open(t, "ldap {\n"+least+"}\n")
	for age, want := range map[time.Duration]bool{15*time.Minute - 1: true, 15 * time.Minute: false, -15 * time.Minute: false} {
		equal(t, age.String(), want, d.Valid(age))
	}
}

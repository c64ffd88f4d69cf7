package console

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/daemon/audit"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/must"
)

func TestRestart(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	admin := s.admin()
	program := admin.program(NewToken{"deploy", control.Operator, nil, 1})
	_, recovery := admin.enroll()
	admin.want("ok", "POST /console/login", Login{"admin", password, recovery[0]})

	before := s.setupInfo()
	_, err := Open(s.options)
	equal(t, "a second console", "another console is already using "+s.folder, fmt.Sprint(err))
	s.stop()
	s.start()
	equal(t, "fingerprint and token", before, s.setupInfo())
	program.reads("ok")
	admin.want("wrong_code", "POST /console/login", Login{"admin", password, recovery[0]})
	admin.want("ok", "POST /console/login", Login{"admin", password, recovery[1]})
}

func TestUnusableAccounts(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	s.stop()

	for text, want := range map[string]string{"": "damaged", "null": "damaged", `{"format":1}`: "damaged", `{"format":2,"users":[]}`: "newer Drover"} {
		must.NoError(t, os.WriteFile(s.file("accounts.json"), []byte(text), 0o600))
		_, err := Open(s.options)
		if !strings.Contains(fmt.Sprint(err), want) || s.text("accounts.json") != text {
			t.Errorf("%q: got %v, want %q and the file unchanged", text, err, want)
		}
	}
}

func TestLoginNeedsNoDisk(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	admin := s.admin()

	for _, name := range []string{"accounts.json", "audit.jsonl"} {
		must.NoError(t, os.Remove(s.file(name)))
		must.NoError(t, os.Mkdir(s.file(name), 0o700))
	}

	admin.want("internal", "POST /console/users", NewUser{"ops", control.Operator, password})
	s.browser().logIn("wrong_login", "ops", password).logIn("ok", "admin", password)
}

func TestAuditHasNoSecrets(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	admin := s.admin()
	secrets := []string{password, admin.last.Cookies()[0].Value}

	admin.add("ops", control.Operator).logIn("wrong_login", password, "ops")
	admin.want("ok", "PUT /console/users", UserChange{"ops", control.Reader, password, false})
	secrets = append(secrets, get[CreatedToken](admin, "POST /console/tokens", NewToken{"ci", control.Reader, nil, 1}).Secret)

	_, recovery := admin.enroll()

	trail := get[audit.Trail](admin, "GET /console/audit", nil)
	lines := []string{trail.Broken}
	for _, e := range append(trail.Entries, get[audit.Trail](admin, "GET /console/audit?refused=true", nil).Entries[0]) {
		lines = append(lines, e.From+" "+e.Name+" "+e.What)
	}

	equal(t, "audit", `
127.0.1.1 admin set up the console
127.0.1.1 admin added the user ops with the role operate
127.0.1.2 ops logged in
127.0.1.1 admin changed the user ops: role read (was operate), new password
127.0.1.1 admin created the token ci with the role read
127.0.1.1 admin turned two-factor login on
127.0.1.2 (unknown) tried to log in`, strings.Join(lines, "\n"))

	shown := s.text("log") + s.text("audit.jsonl") + s.text("refused.jsonl")
	for _, path := range strings.Fields("state users tokens sessions") {
		shown += string(admin.want("ok", "GET /console/"+path, nil).body)
	}

	for _, secret := range append(secrets, recovery[0], normalize(recovery[0])) {
		equal(t, secret+" is shown or stored", false, strings.Contains(shown+s.text("accounts.json"), secret))
	}

	u := s.store.user("admin")
	equal(t, "a key or hash is shown", false, strings.Contains(shown, u.TOTP.Key) || strings.Contains(shown, u.Password.Sum))

	for _, name := range []string{"accounts.json", selfSignedFile, authorityFile} {
		info, err := os.Stat(s.file(name))
		must.NoError(t, err)
		equal(t, name, 0o600, info.Mode())
	}
}

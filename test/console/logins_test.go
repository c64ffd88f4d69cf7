package console_test

import (
	"fmt"
	"regexp"
	"testing"

	"github.com/drover-lvs/drover/test/fleet/logins/company"
	"github.com/drover-lvs/drover/test/system"
)

// TestDirectoryLogins runs web/test/logins.ts beside slapd and a KDC. Its browser needs their namespace and a ticket,
// so it can't be that of TestBrowser.
func TestDirectoryLogins(t *testing.T) {
	if !regexp.MustCompile(*files).MatchString("logins.test.ts") {
		t.Skip("-files names others")
	}

	c := company.New(t, system.Program())
	console := c.NewConsole(t, c.Settings([]string{c.Directory.LDAPS, "ldap://127.0.0.1:1"}))
	setup, _ := console.Shell("setup", "--json")
	t.Log(c.Run(t, "", "env", "-C", web, c.Kinit(t, "ann"), "SETUP="+setup, fmt.Sprint("PORT=", console.Port),
		"node", "--test-reporter=spec", "test/logins.ts"))
}

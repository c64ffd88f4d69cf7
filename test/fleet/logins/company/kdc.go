package company

import (
	"crypto/rand"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

const krb5Conf = `[libdefaults]
default_realm = ` + Realm + `
dns_lookup_kdc = false
dns_canonicalize_hostname = false
qualify_shortname = ""
rdns = false
[kdcdefaults]
kdc_listen = 127.0.0.1:88
kdc_tcp_listen = 127.0.0.1:88
[domain_realm]
.example.test = ` + Realm + `
[logging]
default = STDERR
[realms]
`

func (c *Company) startKDC(t *testing.T) {
	t.Helper()

	conf := krb5Conf
	for _, realm := range []string{Realm, Partner} {
		conf += fmt.Sprintf("%s = {\nkdc = 127.0.0.1\ndatabase_name = %[2]s\nkey_stash_file = %[2]s.stash\n}\n",
			realm, c.File(realm))
	}

	c.Write(t, "krb5.conf", conf)

	trust := "krbtgt/" + Realm + "@" + Partner
	for realm, principals := range map[string][]string{Realm: {trust, "ann", "ANN", "ann/admin", "out"}, Partner: {trust, "ann"}} {
		c.Run(t, "", "kdb5_util", "-r", realm, "-P", "master", "create", "-s")
		var script strings.Builder
		for _, p := range principals {
			fmt.Fprintf(&script, "addprinc -e aes256-cts:normal -pw %q %s\n", Password, p)
		}
		c.Run(t, script.String(), "kadmin.local", "-r", realm, "-p", "root")
	}

	c.start(t, c.Command("krb5kdc", "-n", "-r", Realm, "-r", Partner), "kdc.log", "127.0.0.1:88")
	c.AddKey(t, Host, "console.keytab")
}

// AddKey gives a host a new key, and adds it to a keytab unless that is "".
func (c *Company) AddKey(t *testing.T, host, keytab string) {
	t.Helper()

	script := "addprinc -randkey HTTP/" + host + "\n" // it may exist
	if keytab != "" {
		script += "ktadd -k " + c.File(keytab) + " HTTP/" + host + "\n"
	}

	c.Run(t, script, "kadmin.local", "-r", Realm, "-p", "root")
	if keytab != "" {
		must.NoError(t, os.Chown(c.File(keytab), consoleUser, consoleUser))
	}
}

// Kinit gets a ticket, and returns the environment variable that names its cache.
func (c *Company) Kinit(t *testing.T, principal string) string {
	t.Helper()
	cache := "FILE:" + c.File("cache-"+rand.Text())
	c.Run(t, Password+"\n", "kinit", "-c", cache, principal)
	return "KRB5CCNAME=" + cache
}

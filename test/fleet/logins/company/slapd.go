package company

import (
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/selfsigned"
)

// Suffix is the top of the directory.
const Suffix = "dc=example,dc=test"

// A Slapd is an OpenLDAP server without overlays. It lets an empty password bind, and only bound users search.
type Slapd struct {
	LDAPS, StartTLS string // URLs
	Stop            func()
	company         *Company
	name            string
	process         *os.Process
}

const slapdConf = `include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/nis.schema
include /etc/ldap/schema/inetorgperson.schema
modulepath /usr/lib/ldap
moduleload back_mdb
allow bind_anon_dn
TLSCertificateFile %[1]s/ldap.pem
TLSCertificateKeyFile %[1]s/ldap.key
database mdb
suffix "` + Suffix + `"
rootdn "cn=root,` + Suffix + `"
rootpw root
directory %[1]s/%[2]s
dbnosync
access to attrs=userPassword by anonymous auth
access to * by users read by anonymous auth
`

// DN returns the DN of the person with this common name.
func DN(cn string) string { return "cn=" + cn + ",ou=people," + Suffix }

// Group returns the DN of a group.
func Group(cn string) string { return "cn=" + cn + "," + Suffix }

// Person returns the LDIF of a user.
func Person(cn, uid string) string {
	return fmt.Sprintf("dn: %s\nobjectClass: inetOrgPerson\nsn: x\nuid: %s\nuserPassword: %s\n", DN(cn), uid, Password)
}

func entries() string {
	all := []string{
		"dn: " + Suffix + "\nobjectClass: domain\ndc: example\n",
		"dn: ou=people," + Suffix + "\nobjectClass: organizationalUnit\nou: people\n",
		"dn: cn=search," + Suffix + "\nobjectClass: person\ncn: search\nsn: x\nuserPassword: the searcher's secret\n",
		"dn: " + Group("admins") + "\nobjectClass: groupOfNames\ncn: admins\nmember: " + DN("ann") + "\nmember: " + DN("admin") + "\n",
		"dn: " + Group(`ops\, night (1)`) + "\nobjectClass: groupOfUniqueNames\ncn: ops, night (1)\nuniqueMember: " + DN(`Li\, Wei (ops)`) + "\n",
		"dn: " + Group("viewers") + "\nobjectClass: posixGroup\ncn: viewers\ngidNumber: 1\nmemberUid: ann\nmemberUid: vic\nmemberUid: twin\nmemberUid: gone\n",
		Person("gone", "gone") + "cn: gone\nemployeeType: former\n",
	}

	for cn, uid := range map[string]string{"ann": "ann", "admin": "admin", `Li\, Wei (ops)`: "li", "vic": "vic", "out": "out", "twin1": "twin", "twin2": "twin"} {
		all = append(all, Person(cn, uid)+"cn: "+strings.ReplaceAll(cn, `\`, "")+"\n")
	}

	return strings.Join(all, "\n")
}

// NewSlapd starts a server. All servers start with the same entries, UUIDs included.
func (c *Company) NewSlapd(t *testing.T) *Slapd {
	t.Helper()

	port := c.port()
	s := &Slapd{
		LDAPS:    fmt.Sprint("ldaps://127.0.0.1:", port),
		StartTLS: fmt.Sprint("ldap://127.0.0.1:", c.port()),
		company:  c,
		name:     fmt.Sprint("slapd", port),
	}

	must.NoError(t, os.Mkdir(c.File(s.name), 0o700))

	conf := c.Write(t, s.name+".conf", fmt.Sprintf(slapdConf, c.Folder, s.name))
	if c.Directory == nil {
		c.Run(t, entries(), "slapadd", "-q", "-f", conf)
		c.Run(t, "", "slapcat", "-f", conf, "-l", c.File("first.ldif"))
	} else {
		c.Run(t, "", "slapadd", "-q", "-f", conf, "-l", c.File("first.ldif"))
	}

	s.Start(t)
	return s
}

// Start starts a server that was stopped.
func (s *Slapd) Start(t *testing.T) {
	t.Helper()
	cmd := s.company.Command("slapd", "-d0", "-f", s.company.File(s.name+".conf"), "-h", s.StartTLS+" "+s.LDAPS)
	s.Stop = s.company.start(t, cmd, s.name+".log", strings.TrimPrefix(s.LDAPS, "ldaps://"))
	s.process = cmd.Process
}

// Freeze stops the server's process, or lets it go on. Meanwhile the kernel still accepts its connections.
func (s *Slapd) Freeze(t *testing.T, frozen bool) {
	t.Helper()
	must.NoError(t, s.process.Signal(map[bool]os.Signal{true: syscall.SIGSTOP, false: syscall.SIGCONT}[frozen]))
}

// Change applies LDIF. A record without a changetype adds an entry.
func (s *Slapd) Change(t *testing.T, ldif string) {
	t.Helper()
	s.company.Run(t, ldif, "ldapadd", "-x", "-H", s.StartTLS, "-D", "cn=root,"+Suffix, "-w", "root")
}

func (c *Company) writeCertificate(t *testing.T, name string) {
	t.Helper()

	template := &x509.Certificate{
		NotBefore:   time.Now().Add(-time.Hour),
		NotAfter:    time.Now().Add(24 * time.Hour),
		IPAddresses: []net.IP{{127, 0, 0, 1}},
	}

	template.Subject.CommonName = name
	certificate, key := selfsigned.PEM(template)
	c.Write(t, name+".pem", string(certificate))
	c.Write(t, name+".key", string(key))
}

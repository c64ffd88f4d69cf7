// Package directorytest has an LDAP server on loopback and a Kerberos realm, for unit tests. test/fleet/logins has the
// real ones.
package directorytest

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// What every server starts with. The groups are empty.
const (
	People    = "ou=people"
	Searcher  = "cn=search"
	Admins    = "cn=admins"
	Operators = "cn=operators"
	Viewers   = "cn=viewers"
	Password  = "correct horse battery" // of every account
)

// An Entry holds the values of each attribute.
type Entry map[string][]string

// A Server answers like the slapd of test/fleet/logins: it ignores case, lets an empty password
// bind, and lets only bound users search.
type Server struct {
	LDAPS, StartTLS      string // URLs
	CAFile, PasswordFile string
	SizeLimit            atomic.Int64 // as slapd's sizelimit; 0 for none

	t   testing.TB
	tls *tls.Config

	mu      sync.Mutex       // protects what follows
	entries map[string]Entry // by DN
	hooks   map[string]func() uint16
}

// NewServer starts a server, which runs until the test ends.
func NewServer(t testing.TB) *Server {
	public, private, err := ed25519.GenerateKey(nil)
	must(t, err)
	template := &x509.Certificate{NotAfter: time.Now().AddDate(1, 0, 0), IPAddresses: []net.IP{{127, 0, 0, 1}}}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	must(t, err)

	s := &Server{
		CAFile:       write(t, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})),
		PasswordFile: write(t, []byte(Password)),
		t:            t,
		tls: &tls.Config{
			Certificates:     []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: private}},
			CurvePreferences: []tls.CurveID{tls.X25519},
		},
		entries: map[string]Entry{People: {}, Searcher: {}, Admins: {}, Operators: {}, Viewers: {}},
		hooks:   map[string]func() uint16{},
	}

	s.LDAPS = s.listen("ldaps")
	s.StartTLS = s.listen("ldap")
	return s
}

func (s *Server) listen(scheme string) (url string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(s.t, err)

	if scheme == "ldaps" {
		l = tls.NewListener(l, s.tls)
	}

	var all sync.WaitGroup
	all.Go(func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			all.Go(func() { s.serve(conn) })
		}
	})
	s.t.Cleanup(func() {
		l.Close()
		all.Wait()
	})

	return scheme + "://" + l.Addr().String()
}

// Settings returns the ldap block of logins.conf for s.LDAPS, with more lines at its end.
func (s *Server) Settings(more ...string) string {
	return fmt.Sprintf("ldap {\nserver %s\nca_file %q\nbind_dn %s\npassword_file %q\nuser_base %s\ntimeout 30\n"+
		"group read %s\ngroup administer %s\ngroup operate %s\n%s\n}\n",
		s.LDAPS, s.CAFile, Searcher, s.PasswordFile, People, Viewers, Admins, Operators, strings.Join(more, "\n"))
}

// Set replaces an entry. A nil entry deletes it.
func (s *Server) Set(dn string, e Entry) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.entries[dn] = e
	if e == nil {
		delete(s.entries, dn)
	}
}

// SetPerson adds or renames the person with this entryUUID, and returns the DN.
func (s *Server) SetPerson(id, uid string) string {
	dn := "cn=" + id + "," + People
	s.Set(dn, Entry{"entryUUID": {id}, "uid": {uid}})
	return dn
}

// SetMembers replaces the members of a group.
func (s *Server) SetMembers(group string, dns ...string) { s.Set(group, Entry{"member": dns}) }

// Hook calls hook before each bind as dn and each search at dn. If that returns a result code other than 0, the request
// fails with it.
func (s *Server) Hook(dn string, hook func() uint16) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hooks[dn] = hook
}

// Fail makes the requests for dn fail with a result code. With 0, they work again.
func (s *Server) Fail(dn string, code uint16) { s.Hook(dn, func() uint16 { return code }) }

func write(t testing.TB, data []byte) string {
	file := filepath.Join(t.TempDir(), "file")
	must(t, os.WriteFile(file, data, 0o600))
	return file
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

package cluster

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"testing"

	"filippo.io/age"

	"github.com/drover-lvs/drover/internal/cluster/store/etcd"
)

func got[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

// SignAnyway returns the next version of a document, signed by a machine that need not be a director.
func SignAnyway(t *testing.T, s *Session, name string, change func(*Roster)) []byte {
	old := got(s.stored(name))(t)
	r := s.Roster()
	h := old.Next()
	payload := old.Payload
	if change != nil {
		change(&r)
		payload = got(json.Marshal(r))(t)
		h.Succession = old.Succession.Extend(s.self.SigningKey, s.self.ID, r.directors(), payload)
	}

	return got(s.self.seal(r, name, h, payload, nil))(t).Raw
}

// Impersonate returns a connection whose certificate has m's ID, and the key of a director that has issued it.
func Impersonate(t *testing.T, director *Session, m Machine) tls.ConnectionState {
	m.SigningKey = director.self.public()
	der := got(issue(director.authority(), got(director.authorityKey())(t), m))(t)
	return tls.ConnectionState{PeerCertificates: []*x509.Certificate{got(x509.ParseCertificate(der))(t)}}
}

// ExportQuickly is Export without the second that scrypt takes.
func ExportQuickly(t *testing.T, s *Session, passphrase string) []byte {
	recipient := got(age.NewScryptRecipient(passphrase))(t)
	recipient.SetWorkFactor(1)
	return got(s.export(recipient))(t)
}

// EtcdOptions returns how Open would reach etcd.
func EtcdOptions(s *Session) etcd.Options { return s.etcdOptions() }

package cluster

import (
	"crypto/ed25519"
	"encoding/json"
	"errors"

	"filippo.io/age"
)

// An export is a director's folder, without etcd's data.
type export struct {
	Identity identity `json:"identity"`
	Welcome
}

// Export returns this director's identity and documents, encrypted with the passphrase. They are the way back when all
// directors are lost, since nothing else can sign or read the CA's key.
func (s *Session) Export(passphrase string) ([]byte, error) {
	recipient, err := age.NewScryptRecipient(passphrase)
	if err != nil {
		return nil, err
	}
	return s.export(recipient)
}

func (s *Session) export(to age.Recipient) ([]byte, error) {
	if _, err := s.asDirector(); err != nil {
		return nil, err
	}

	w, err := s.welcome()
	if err != nil {
		return nil, err
	}

	w.Certificate = s.Certificate().Raw

	data, err := json.Marshal(export{s.self, w})
	if err != nil {
		return nil, err
	}

	return encrypt(data, to)
}

// Import makes this machine the director that Export saved. That director must not run elsewhere. Its documents may be
// behind the other members', so Overrule comes next.
func Import(folder string, sealed []byte, passphrase string) error {
	key, err := age.NewScryptIdentity(passphrase)
	if err != nil {
		return err
	}

	data, err := decrypt(sealed, key)
	var e export
	if err != nil || json.Unmarshal(data, &e) != nil || len(e.Identity.SigningKey) != ed25519.PrivateKeySize {
		return errors.New("the password is wrong, or this is not a director's export")
	}

	if err := install(folder, e.Identity, e.Welcome); err != nil {
		return err
	}

	s, err := load(folder)
	if err != nil {
		return err
	}

	certificate, err := s.Issue(s.self.ID) // the saved one may have expired
	if err != nil {
		return err
	}

	return s.Install(certificate)
}

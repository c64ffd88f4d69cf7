package cluster

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"filippo.io/age"

	"github.com/drover-lvs/drover/internal/cluster/signed"
)

// Encrypt returns data in a form that only these machines can read.
func Encrypt(data []byte, to ...Machine) ([]byte, error) {
	var recipients []age.Recipient
	for _, m := range to {
		recipient, err := age.ParseX25519Recipient(m.EncryptionKey)
		if err != nil {
			return nil, fmt.Errorf("the key of %s: %w", m.Name, err)
		}
		recipients = append(recipients, recipient)
	}

	return encrypt(data, recipients...)
}

func encrypt(data []byte, to ...age.Recipient) ([]byte, error) {
	var sealed bytes.Buffer
	w, err := age.Encrypt(&sealed, to...)
	if err != nil {
		return nil, err
	}

	if _, err := w.Write(data); err != nil {
		return nil, err
	}

	err = w.Close()
	return sealed.Bytes(), err
}

// Decrypt reverses Encrypt, or returns ErrNotReader. It does not tell who has encrypted the data.
func (s *Session) Decrypt(sealed []byte) ([]byte, error) {
	data, err := decrypt(sealed, s.self.decrypter())
	if err != nil {
		return nil, ErrNotReader
	}
	return data, nil
}

func decrypt(sealed []byte, key age.Identity) ([]byte, error) {
	r, err := age.Decrypt(bytes.NewReader(sealed), key)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

// recipients returns the machines that a document for these readers is encrypted for, and a hash of their keys.
// Directors are always among them, because they encrypt it again for new members.
func (r Roster) recipients(readers []Role) ([]Machine, string) {
	machines := r.With(append(slices.Clip(readers), Director)...)
	var keys []string
	for _, m := range machines {
		keys = append(keys, m.EncryptionKey)
	}

	slices.Sort(keys)
	return machines, signed.Hash([]byte(strings.Join(keys, " ")))
}

func convert[To, From ~string](from []From) []To {
	var to []To
	for _, word := range from {
		to = append(to, To(word))
	}
	return to
}

// seal completes the header, encrypts the data if it has readers, and signs both.
func (s *Session) seal(name string, h signed.Header, data []byte, readers []Role) (signed.Version, error) {
	now, err := s.asDirector()
	if err != nil {
		return signed.Version{}, err
	}
	return s.self.seal(now.roster, name, h, data, readers)
}

func (i identity) seal(r Roster, name string, h signed.Header, data []byte, readers []Role) (signed.Version, error) {
	self, _ := r.byID(i.ID)
	h.Cluster = i.Cluster
	h.Name = name
	h.By = i.ID
	h.ByName = self.Name
	h.At = time.Now().UTC()

	if len(readers) > 0 {
		machines, hash := r.recipients(readers)
		sealed, err := Encrypt(data, machines...)
		if err != nil {
			return signed.Version{}, err
		}

		data = sealed
		h.Readers = convert[string](readers)
		h.Recipients = hash
	}

	return signed.Sign(i.SigningKey, h, data)
}

// A plaintext is the decrypted payload of the version with this hash.
type plaintext struct {
	hash string
	data []byte
}

// decryptDocument decrypts each version of a document once, because the agent polls its secrets.
func (s *Session) decryptDocument(name string, v signed.Version) (data []byte, err error) {
	if p, ok := s.plaintexts.load(name); ok && p.hash == v.Hash {
		return slices.Clone(p.data), nil
	}

	data, err = s.Decrypt(v.Payload)
	if err == nil {
		s.plaintexts.store(name, plaintext{v.Hash, slices.Clone(data)})
	}

	return data, err
}

// open returns a verified version as a Document, with fault or its own error in Err.
func (s *Session) open(name string, v signed.Version, fault error) Document {
	d := Document{Data: slices.Clone(v.Payload), Serial: v.Serial, Era: v.Era, By: v.ByName, ByID: v.By, At: v.At}
	var err error
	if len(v.Readers) > 0 {
		d.Data, err = s.decryptDocument(name, v)
	}

	if err = cmp.Or(err, fault); err != nil {
		d.Err = fmt.Errorf("document %s: %w", name, err)
	}

	return d
}

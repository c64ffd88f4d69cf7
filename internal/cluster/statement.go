package cluster

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
)

var errSignature = errors.New("its signature is wrong")

// Sign returns data as this machine's statement for a key of the store: "ID SIGNATURE", a newline, and the data.
// Anybody can put a statement back later, so data needs an epoch or a serial if that matters.
func (s *Session) Sign(key string, data []byte) []byte {
	signature := ed25519.Sign(s.self.SigningKey, s.statement(s.self.ID, key, data))
	return fmt.Appendf(nil, "%s %s\n%s", s.self.ID, base64.StdEncoding.EncodeToString(signature), data)
}

// Verify returns the author and the data of a statement. It fails unless a current member made it for this key.
func (s *Session) Verify(key string, statement []byte) (Machine, []byte, error) {
	head, data, _ := bytes.Cut(statement, []byte("\n"))
	id, text, _ := bytes.Cut(head, []byte(" "))
	m, err := s.current().roster.member(string(id))
	if err != nil {
		return Machine{}, nil, fmt.Errorf("the author of %.100q: %w", key, err)
	}

	signature, err := base64.StdEncoding.AppendDecode(nil, text)
	if err != nil || !s.verify(m.SigningKey, s.statement(m.ID, key, data), signature) {
		return Machine{}, nil, fmt.Errorf("%.100q: %w", key, errSignature)
	}

	return m, data, nil
}

// verify is ed25519.Verify. It remembers valid signatures, because polls see the same statements each time.
func (s *Session) verify(key ed25519.PublicKey, message, signature []byte) bool {
	sum := sha256.Sum256(fmt.Appendf(nil, "%x %x %s", []byte(key), signature, message))
	_, valid := s.verified.load(sum)
	valid = valid || ed25519.Verify(key, message, signature)
	if valid {
		s.verified.store(sum, struct{}{})
	}

	return valid
}

func (s *Session) statement(id, key string, data []byte) []byte {
	return fmt.Appendf(nil, "drover statement\x00%s %s %q %s", s.self.Cluster, id, key, data)
}

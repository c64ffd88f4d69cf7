package remote

import (
	"bytes"
	"cmp"
	"crypto/ed25519"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"golang.org/x/crypto/ssh"

	"github.com/drover-lvs/drover/internal/sys/atomicfile"
	"github.com/drover-lvs/drover/internal/text/glob"
	"github.com/drover-lvs/drover/internal/text/input"
)

// A PublicKey is a user's or a host's key. As text it is "TYPE BASE64".
type PublicKey struct{ key ssh.PublicKey }

// MarshalText writes the key as OpenSSH does.
func (k PublicKey) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

// UnmarshalText reads a key, and drops its options and its comment.
func (k *PublicKey) UnmarshalText(text []byte) (err error) {
	k.key, _, _, _, err = ssh.ParseAuthorizedKey(text)
	return err
}

// IsZero reports whether there is no key.
func (k PublicKey) IsZero() bool { return k.key == nil }

func (k PublicKey) String() string {
	if k.IsZero() {
		return ""
	}
	return string(bytes.TrimSpace(ssh.MarshalAuthorizedKey(k.key)))
}

// A Key is a private key.
type Key struct{ signer ssh.Signer }

// Public returns the public half.
func (k Key) Public() PublicKey { return PublicKey{k.signer.PublicKey()} }

// ReadKey reads a key in OpenSSH's format. Its error wraps fs.ErrNotExist if there is none.
func ReadKey(path string) (Key, error) {
	text, err := input.ReadKeys(path)
	if err != nil {
		return Key{}, err
	}

	signer, err := ssh.ParsePrivateKey(text)
	if err != nil {
		return Key{}, fmt.Errorf("read %s: %w", path, input.Explain(err, string(text)))
	}

	return Key{signer}, nil
}

// EnsureKey reads the key at path. If there is none, it makes an Ed25519 key.
func EnsureKey(path string) (key Key, made bool, err error) {
	key, err = ReadKey(path)
	if !errors.Is(err, fs.ErrNotExist) {
		return key, false, err
	}

	if err := replace(path, []byte(NewKeyText())); err != nil {
		return key, false, err
	}

	key, err = ReadKey(path)
	return key, true, err
}

// NewKeyText returns a new Ed25519 key in OpenSSH's format.
func NewKeyText() string {
	// Both fail only without randomness, and then package crypto/rand has ended the program.
	_, private, _ := ed25519.GenerateKey(nil)
	block, _ := ssh.MarshalPrivateKey(private, "drover")
	return string(pem.EncodeToMemory(block))
}

// replace writes a file atomically. A new file gets mode 0600; an existing file keeps its mode.
func replace(path string, text []byte) error {
	return atomicfile.Update(path, text)
}

// ErrNoHostKey means that no file matches the pattern of ReadHostKeys.
var ErrNoHostKey = errors.New("no host key matches")

// ReadHostKeys reads the public keys in the files that match a glob pattern. It skips the files that it can't use, such
// as keys of a type that is newer than the SSH library, because a login needs only one key. If none is left, it returns
// the first file's error, or ErrNoHostKey.
func ReadHostKeys(pattern string) (keys []PublicKey, err error) {
	parsed, _ := glob.Parse(pattern)
	paths, _ := filepath.Glob(string(parsed)) // a malformed pattern matches nothing
	for _, path := range paths {
		key, keyErr := readHostKey(path)
		err = cmp.Or(err, keyErr)
		if keyErr == nil {
			keys = append(keys, key)
		}
	}

	if len(keys) == 0 {
		return nil, cmp.Or(err, fmt.Errorf("%w %s", ErrNoHostKey, pattern))
	}

	return keys, nil
}

func readHostKey(path string) (key PublicKey, err error) {
	text, err := input.ReadKeys(path)
	if err == nil && key.UnmarshalText(text) != nil {
		err = fmt.Errorf("%s: expected a public key of type Ed25519, ECDSA or RSA", path)
	}
	return key, err
}

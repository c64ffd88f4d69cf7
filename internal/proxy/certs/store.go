package certs

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/privsep"
)

const (
	storeVersion = 1
	accountFile  = "account.key"
)

// A store is a private folder. It has the account's key, and for each name NAME.json (its record),
// NAME.lock, and during an order NAME.challenge. Two processes share it during an upgrade.
type store string

var errLocked = errors.New("another process is ordering it")

func (s store) path(file string) string { return filepath.Join(string(s), file) }

func (s store) exists() bool {
	_, err := privsep.EvalSymlinks(string(s))
	return err == nil
}

func (s store) read(file string, value any) error {
	if s == "" {
		return fs.ErrNotExist
	}

	text, err := readFile(s.path(file))
	if err == nil && json.Unmarshal([]byte(text), value) != nil {
		return fmt.Errorf("%s is damaged", s.path(file))
	}

	return err
}

func (s store) write(file string, value any) error {
	text, err := json.MarshalIndent(value, "", "  ")
	if err == nil {
		err = privsep.MkdirAll(string(s))
	}
	if err != nil {
		return err
	}

	return privsep.WriteFile(s.path(file), append(text, '\n'))
}

func (s store) record(name string) (r record, err error) {
	err = s.read(name+".json", &r)
	if err == nil && r.Version != storeVersion {
		err = fmt.Errorf("%s has version %d: expected %d", s.path(name+".json"), r.Version, storeVersion)
	}
	return r, err
}

func (s store) setRecord(name string, r record) error {
	r.Version = storeVersion
	return s.write(name+".json", r)
}

// lock takes the right to order a name, or returns errLocked. The kernel releases it if the process dies.
func (s store) lock(name string) (unlock func(), err error) {
	return s.flock(name+".lock", unix.LOCK_EX|unix.LOCK_NB)
}

// locked reports whether this process or another holds the name's lock.
func (s store) locked(name string) bool {
	unlock, err := s.flock(name+".lock", unix.LOCK_SH|unix.LOCK_NB)
	if err == nil {
		unlock()
	}
	return errors.Is(err, errLocked)
}

func (s store) flock(file string, how int) (unlock func(), err error) {
	if err := privsep.MkdirAll(string(s)); err != nil {
		return nil, err
	}

	f, err := privsep.OpenFile(s.path(file), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}

	err = unix.Flock(int(f.Fd()), how)
	if err == nil {
		return func() { f.Close() }, nil
	}

	f.Close()
	if errors.Is(err, unix.EWOULDBLOCK) {
		return nil, errLocked
	}

	return nil, fmt.Errorf("lock %s: %w", f.Name(), err)
}

// accountKey returns the key of this node's ACME account, and creates it if there is none.
func (s store) accountKey() (*ecdsa.PrivateKey, error) {
	unlock, err := s.flock(".account.lock", unix.LOCK_EX) // no host name begins with a dot
	if err != nil {
		return nil, err
	}
	defer unlock()

	text, err := readFile(s.path(accountFile))
	if errors.Is(err, fs.ErrNotExist) {
		key, err := newKey()
		if err == nil {
			text, err = encodePair(nil, key)
		}
		if err != nil {
			return nil, err
		}

		return key, privsep.WriteFile(s.path(accountFile), []byte(text))
	} else if err != nil {
		return nil, err
	}

	if block, _ := pem.Decode([]byte(text)); block != nil {
		parsed, _ := x509.ParsePKCS8PrivateKey(block.Bytes)
		if key, ok := parsed.(*ecdsa.PrivateKey); ok {
			return key, nil
		}
	}

	return nil, fmt.Errorf("%s is damaged: delete it, and the proxy opens a new account", s.path(accountFile))
}

func newKey() (*ecdsa.PrivateKey, error) { return ecdsa.GenerateKey(elliptic.P256(), rand.Reader) }

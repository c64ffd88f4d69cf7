package cluster

import (
	"bytes"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/cluster/signed"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

const (
	documentsFolder = "documents"
	// revokedFile lists every revocation that this machine has seen, so that no roster can take one back.
	revokedFile = "revoked"
)

var documentName = lazy.Compile(`^[A-Za-z0-9][A-Za-z0-9._/-]{0,79}$`)

func documentFile(folder, name string) string {
	return filepath.Join(folder, documentsFolder, url.PathEscape(name))
}

// lockFolder excludes the other writers of the folder, in all processes. Readers need no lock.
func lockFolder(folder string) (unlock func(), err error) {
	f, err := os.Open(folder)
	if err != nil {
		return nil, err
	}

	for err = unix.EINTR; errors.Is(err, unix.EINTR); {
		err = unix.Flock(int(f.Fd()), unix.LOCK_EX)
	}
	if err != nil {
		f.Close()
		return nil, fmt.Errorf("lock %s: %w", folder, err)
	}

	return func() {
		_ = unix.Flock(int(f.Fd()), unix.LOCK_UN) // a child that is being started may share the descriptor
		f.Close()
	}, nil
}

// stored returns the newest version of a document that this machine has accepted, or the zero Version.
func (s *Session) stored(name string) (signed.Version, error) {
	return s.documents.read(documentFile(s.folder, name), readDocument)
}

func readDocument(path string) (signed.Version, error) {
	raw, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return signed.Version{}, nil
	} else if err != nil {
		return signed.Version{}, err
	}

	v, err := signed.Parse(raw)
	if errors.Is(err, signed.ErrMalformed) {
		err = damaged(path)
	}

	return v, err
}

// storedNames returns the names of the documents on disk, the roster first.
func (s *Session) storedNames() ([]string, error) {
	entries, err := os.ReadDir(filepath.Join(s.folder, documentsFolder))
	names := []string{rosterName}
	for _, entry := range entries {
		if name, _ := url.PathUnescape(entry.Name()); name != rosterName && documentName.MatchString(name) {
			names = append(names, name)
		}
	}

	return names, err
}

func writeRevoked(folder string, ids []string) error {
	if len(ids) == 0 {
		return nil
	}
	return atomicfile.Write(filepath.Join(folder, revokedFile), []byte(strings.Join(ids, "\n")+"\n"), 0o600)
}

// A view is the roster as it is on disk. It is never modified.
type view struct {
	version signed.Version
	revoked []byte // the content of revokedFile
	roster  Roster // without the machines in revokedFile

	authorities []*x509.Certificate // from the roster
}

// reload returns the roster on disk, which another process may have replaced. With an error, it returns the last one.
func (s *Session) reload() (*view, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.err != nil { // the folder may belong to another cluster
		return s.view, s.err
	}

	path := documentFile(s.folder, rosterName)
	raw, err := s.files.read(path, os.ReadFile)
	if err != nil {
		return s.view, err
	}

	revoked, err := s.files.read(filepath.Join(s.folder, revokedFile), os.ReadFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return s.view, err
	}
	if s.view != nil && bytes.Equal(raw, s.view.version.Raw) && bytes.Equal(revoked, s.view.revoked) {
		return s.view, nil
	}

	v := &view{revoked: revoked}
	v.version, err = signed.Parse(raw)
	if err != nil || v.version.Cluster != s.self.Cluster || json.Unmarshal(v.version.Payload, &v.roster) != nil {
		return s.view, damaged(path)
	}

	if v.authorities, err = x509.ParseCertificates(bytes.Join(v.roster.Authorities.Certificates, nil)); err != nil {
		return s.view, damaged(path)
	}

	v.roster.Serial = v.version.Serial
	for id := range strings.FieldsSeq(string(revoked)) {
		v.roster.Remove(id)
	}

	s.view = v
	if m, ok := v.roster.byID(s.self.ID); ok {
		s.machine = m
	} else {
		s.endLocked(ErrRemoved)
	}

	s.notifyLocked()
	return v, nil
}

// current returns the newest roster that this machine can read.
func (s *Session) current() *view {
	v, _ := s.reload() // whoever changes something calls reload, and gets the error
	return v
}

package cluster

import (
	"cmp"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"filippo.io/age"

	"github.com/drover-lvs/drover/internal/cluster/signed"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
	"github.com/drover-lvs/drover/internal/sys/namespace"
)

const (
	identityFile   = "identity.json"
	identityFormat = 1
)

// Folder returns where this machine keeps its identity and the cluster's documents. Only root can open it. A
// namespace of ip netns has its own, so that a lab on a member does not act as that member.
func Folder(getenv func(string) string) string {
	folder := "/var/lib/drover-cluster"
	if name := namespace.Name(); strings.HasPrefix(name, "netns-") {
		folder += "." + name
	}
	return cmp.Or(getenv("DROVER_CLUSTER_DIR"), folder)
}

// CertificateFile returns the PEM file with this machine's certificate and key.
func CertificateFile(folder string) string { return filepath.Join(folder, "machine.pem") }

// AuthorityFile returns the PEM file with the CA's certificate.
func AuthorityFile(folder string) string { return filepath.Join(folder, "ca.pem") }

// An identity is what makes a machine a member. Its file is written last and deleted first.
type identity struct {
	Format        int                `json:"format"`
	Cluster       string             `json:"cluster"`
	ID            string             `json:"id"`
	SigningKey    ed25519.PrivateKey `json:"signing_key"`
	EncryptionKey string             `json:"encryption_key"`
}

func newIdentity() identity {
	// Both fail only without randomness, and then package crypto/rand has ended the program.
	_, signing, _ := ed25519.GenerateKey(nil)
	encryption, _ := age.GenerateX25519Identity()
	return identity{Format: identityFormat, SigningKey: signing, EncryptionKey: encryption.String()}
}

func (i identity) public() ed25519.PublicKey { return i.SigningKey.Public().(ed25519.PublicKey) }

func (i identity) decrypter() *age.X25519Identity {
	key, _ := age.ParseX25519Identity(i.EncryptionKey) // readIdentity has checked it
	return key
}

func readIdentity(folder string) (identity, error) {
	path := filepath.Join(folder, identityFile)
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return identity{}, ErrNotMember
	} else if err != nil {
		return identity{}, err
	}

	var i identity
	switch err := json.Unmarshal(data, &i); {
	case i.Format > identityFormat:
		return identity{}, fmt.Errorf("%s: %w", path, signed.ErrNewerFormat)
	case err != nil || i.ID == "" || len(i.SigningKey) != ed25519.PrivateKeySize || i.decrypter() == nil:
		return identity{}, damaged(path)
	}

	return i, nil
}

func damaged(path string) error {
	return fmt.Errorf("%s is damaged: restore it, or delete its folder and join again with --replace", path)
}

// install sets up folder for a new member. It trusts w.
func install(folder string, self identity, w Welcome) error {
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return err
	}

	unlock, err := lockFolder(folder)
	if err != nil {
		return err
	}
	defer unlock()

	if _, err := readIdentity(folder); err == nil {
		return ErrMember
	} else if !errors.Is(err, ErrNotMember) {
		return err
	}

	documents := filepath.Join(folder, documentsFolder)

	// An attempt that was cut short may have left documents of another cluster.
	if err := errors.Join(os.Chmod(folder, 0o700), os.RemoveAll(documents), os.Mkdir(documents, 0o700)); err != nil {
		return err
	}

	for _, raw := range w.Documents {
		v, err := signed.Parse(raw)
		if err != nil || !documentName.MatchString(v.Name) {
			return errors.New("the director has sent a document that this machine can't read: upgrade both to the same version")
		}

		if err := atomicfile.Write(documentFile(folder, v.Name), raw, 0o600); err != nil {
			return err
		}
	}

	if err := writeRevoked(folder, w.Revoked); err != nil {
		return err
	}

	if err := atomicfile.Write(AuthorityFile(folder), certificatePEM(w.Authority), 0o600); err != nil {
		return err
	}

	if err := writeCertificate(folder, w.Certificate, self.SigningKey); err != nil {
		return err
	}

	data, err := json.Marshal(self)
	if err != nil {
		return err
	}

	return atomicfile.Write(filepath.Join(folder, identityFile), data, 0o600)
}

// Wipe deletes all that is in the folder, so the machine stops being a member. Its sessions end within a second.
func Wipe(folder string) error {
	unlock, err := lockFolder(folder)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer unlock()

	if err := os.RemoveAll(filepath.Join(folder, identityFile)); err != nil {
		return err
	}

	entries, err := os.ReadDir(folder)
	for _, entry := range entries {
		err = errors.Join(err, os.RemoveAll(filepath.Join(folder, entry.Name())))
	}

	return err
}

// EtcdFolder returns the folder of etcd's data for a generation of the cluster. Only the folder of the roster's
// generation is used, so a machine that was away during a recovery never runs its old data.
func EtcdFolder(folder string, generation int) string {
	return filepath.Join(folder, "etcd", strconv.Itoa(generation))
}

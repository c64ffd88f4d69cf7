package member

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

// etcdFiles are the contents of the PEM files for TLS to the user's own etcd. Each may be nil.
type etcdFiles struct {
	Authority []byte `json:"authority,omitempty"`
	Client    []byte `json:"client,omitempty"` // certificate and key
}

// etcdFiles reads and checks the files that the settings name.
func (s *Settings) etcdFiles() (f etcdFiles, err error) {
	if s.CAFile == "" {
		return f, nil
	}

	if f.Authority, err = os.ReadFile(s.CAFile); err != nil {
		return f, fmt.Errorf("etcd_ca_file: %w", err)
	}

	if !x509.NewCertPool().AppendCertsFromPEM(f.Authority) {
		return f, fmt.Errorf("etcd_ca_file %s: expected a certificate in PEM", s.CAFile)
	}
	if s.CertFile == "" {
		return f, nil
	}

	certificate, errCertificate := os.ReadFile(s.CertFile)
	key, errKey := os.ReadFile(s.KeyFile)
	err = errors.Join(errCertificate, errKey)
	if err == nil {
		_, err = tls.X509KeyPair(certificate, key)
	}
	if err != nil {
		return f, fmt.Errorf("etcd_cert_file and etcd_key_file: %w", err)
	}

	f.Client = slices.Concat(certificate, []byte("\n"), key)
	return f, nil
}

func (f *etcdFiles) byName() map[string]*[]byte {
	return map[string]*[]byte{cluster.EtcdAuthorityFile: &f.Authority, cluster.EtcdClientFile: &f.Client}
}

// storedEtcdFiles reads the copies in the cluster's folder.
func storedEtcdFiles(folder string) (f etcdFiles, err error) {
	for name, data := range f.byName() {
		*data, err = os.ReadFile(filepath.Join(folder, name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return etcdFiles{}, err
		}
	}

	return f, nil
}

// store copies the files into the cluster's folder, where every process of this machine finds them.
func (f etcdFiles) store(folder string) error {
	for name, data := range f.byName() {
		path := filepath.Join(folder, name)
		if old, _ := os.ReadFile(path); *data == nil || bytes.Equal(old, *data) {
			continue
		}

		if err := atomicfile.Write(path, *data, 0o600); err != nil {
			return err
		}
	}

	return nil
}

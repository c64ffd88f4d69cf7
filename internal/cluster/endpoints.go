package cluster

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/drover-lvs/drover/internal/cluster/store/etcd"
)

// The files in the folder for TLS to the user's own etcd. Without both, connections are not encrypted.
const (
	EtcdAuthorityFile = "etcd-ca.pem"
	EtcdClientFile    = "etcd-client.pem" // certificate and key
)

func (s *Session) etcdOptions() etcd.Options {
	if len(s.current().roster.Endpoints) == 0 {
		return etcd.Options{
			Endpoints: s.voters,
			Owner:     s.self.ID,
			TLS:       func() (*tls.Config, error) { return s.ClientTLS("") },
		}
	}

	o := etcd.Options{
		Endpoints: func() []string { return s.current().roster.Endpoints },
		Owner:     s.self.ID,
		Prefix:    "drover/" + s.self.Cluster + "/",
	}

	for _, name := range []string{EtcdAuthorityFile, EtcdClientFile} {
		if _, err := os.Stat(filepath.Join(s.folder, name)); !errors.Is(err, fs.ErrNotExist) {
			o.TLS = s.outsideTLS
		}
	}

	return o
}

// voters returns the addresses of the embedded etcd, this machine's first.
func (s *Session) voters() []string {
	var addresses []string
	for _, m := range s.current().roster.Machines {
		if m.Voter && m.ID == s.self.ID {
			addresses = slices.Insert(addresses, 0, m.EtcdAddress().String())
		} else if m.Voter {
			addresses = append(addresses, m.EtcdAddress().String())
		}
	}

	return addresses
}

func (s *Session) outsideTLS() (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	path := filepath.Join(s.folder, EtcdAuthorityFile)
	if data, err := os.ReadFile(path); err == nil {
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(data) {
			return nil, errors.New(path + ": expected a certificate in PEM")
		}
	} else if !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	path = filepath.Join(s.folder, EtcdClientFile)
	if pair, err := tls.LoadX509KeyPair(path, path); err == nil {
		config.Certificates = []tls.Certificate{pair}
	} else if !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	return config, nil
}

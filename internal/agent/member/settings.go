package member

import (
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/config/keyword"
)

// DefaultPort is the cluster port. etcd listens on the next one.
const DefaultPort = 7420

// Settings are the block "cluster" of drover.conf.
type Settings struct {
	Port      int
	Voters    int      // 0: as the roster says
	Endpoints []string // of the user's own etcd, as HOST:PORT
	// The files for TLS to that etcd.
	CAFile, CertFile, KeyFile string
}

// Defaults returns the settings of an empty block.
func Defaults() Settings { return Settings{Port: DefaultPort} }

var keywords = keyword.Table[Settings]{
	keyword.Number("port", "PORT",
		"the cluster's TCP port, which is read when the machine joins. etcd takes the next port; default: 7420",
		1, 65534,
		func(s *Settings) *int { return &s.Port }),
	keyword.Of("voters", "3|5", "on a director: how many machines vote, once the cluster has that many machines; default: 3", readVoters,
		func(s *Settings) *int { return &s.Voters }),
	keyword.Texts("endpoints", "HOST:PORT...", "on a director, before drover cluster init: keep the state in an etcd of your own",
		func(s *Settings) *[]string { return &s.Endpoints }),
	keyword.Path("etcd_ca_file", "the CA of your own etcd", func(s *Settings) *string { return &s.CAFile }),
	keyword.Path("etcd_cert_file",
		"the client certificate for your own etcd; default: the directors' certificate",
		func(s *Settings) *string {
			return &s.CertFile
		}),
	keyword.Path("etcd_key_file", "the key of etcd_cert_file", func(s *Settings) *string { return &s.KeyFile }),
}

func readVoters(l *keyword.Line) (int, error) {
	n, err := l.Number(3, 5)
	if err != nil || n == 4 {
		return 0, errors.New("expected 3 or 5")
	}
	return n, nil
}

func (s *Settings) check() error {
	for i, endpoint := range s.Endpoints {
		s.Endpoints[i] = strings.TrimPrefix(endpoint, "https://")
		host, port, err := net.SplitHostPort(s.Endpoints[i])
		n, _ := strconv.Atoi(port)
		if err != nil || host == "" || strings.Contains(host, "/") || n < 1 || n > 65535 {
			return fmt.Errorf("endpoints %q: expected HOST:PORT, such as 192.0.2.9:2379", endpoint)
		}
	}

	switch {
	case len(s.Endpoints) > 0 && s.Voters != 0:
		return errors.New("voters: with endpoints, Drover runs no voters")
	case len(s.Endpoints) > 0 && s.CAFile == "":
		return errors.New("endpoints: expected etcd_ca_file, because Drover speaks TLS to etcd")
	case (s.CertFile == "") != (s.KeyFile == ""):
		return errors.New("expected both etcd_cert_file and etcd_key_file, or neither")
	case s.CertFile != "" && s.CAFile == "":
		return errors.New("etcd_cert_file: expected etcd_ca_file too")
	}

	return nil
}

package demo

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/database"
	"github.com/drover-lvs/drover/internal/lab/sshd"
)

const dataConfig = `files {
    server rs1 192.0.2.11
    server rs2 192.0.2.12
    server rs3 192.0.2.13
    authorized_keys /srv/sshd/authorized_keys
    host_key /srv/sshd/host_key.pub
    tree site {
        path /srv/www
        origin rs1
    }
}
`

// backupConfig is the backup block of drover.conf. Only the real server that runs MariaDB gets it.
const backupConfig = `backup {
    repository /srv/backups
    folder /srv/www
    mariadb {
        socket /srv/db/socket
    }
    full never          # no schedule: this demo types the commands
    incremental never
    verify never
}
`

const dataNginx = `daemon off; master_process off; user root; pid nginx.pid;
events {}
http {
  access_log off;
  client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
  server { listen 80; root www; }
}
`

// startServers starts nginx, sshd and an agent on each real server, and MariaDB on the one that the
// files are synced from.
func (s *dataStage) startServers(ctx context.Context) (err error) {
	s.show(Waiting{Text: "starting MariaDB, nginx, sshd and the agents"})
	if s.db, err = database.Start(ctx, database.Options{Folder: s.path(origin, "db"), Namespace: s.lab.Namespace(origin)}); err != nil {
		return err
	}

	s.stops = append(s.stops, func() { s.db.Close() })
	var daemons []*sshd.Server
	for _, node := range lab.Servers {
		daemon, err := sshd.Start(ctx, sshd.Options{
			Folder: s.path(node, "sshd"),
			Listen: netip.AddrPortFrom(s.lab.Topology.Addr(node, lab.V4), 22),
			Env:    []string{"PATH=" + s.folder + ":" + os.Getenv("PATH")},
			Start:  func(c *exec.Cmd) error { return s.start(node, c) },
		})
		if err != nil {
			return err
		}

		daemons = append(daemons, daemon)
		s.stops = append(s.stops, daemon.Stop)

		if err := s.startServer(ctx, node); err != nil {
			return fmt.Errorf("start %s: %w", node, err)
		}
	}

	_, err = sshd.NewLogin(ctx, s.path(origin, ""), daemons...)
	return err
}

func (s *dataStage) startServer(ctx context.Context, node string) error {
	config := dataConfig
	if node == origin {
		config += backupConfig
	}

	err := errors.Join(s.lab.StopServer(ctx, node), os.MkdirAll(s.path(node, "www"), 0o755),
		os.WriteFile(s.path(node, "drover.conf"), []byte(config), 0o644), os.WriteFile(s.path(node, "nginx.conf"), []byte(dataNginx), 0o644),
		s.daemon(node, "nginx -p /srv -c nginx.conf -e stderr"), s.daemon(node, "drover agent -f /srv/drover.conf --state /srv/agent"))
	if err != nil {
		return err
	}

	return until(ctx, func() error {
		_, err := s.shell(ctx, node, "drover files status --json | grep site && curl -sS http://127.0.0.1/")
		return err
	})
}

package demo

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/database"
)

// replicaFiles are in /srv on each server. The scripts stand in for systemd: a server holds the lock while it runs.
var replicaFiles = map[string]string{
	"db.conf": `mariadb {
    server rs1 192.0.2.11
    server rs2 192.0.2.12
    server rs3 192.0.2.13
    socket /srv/mariadb/socket
    settings_file /srv/mariadb/drover.cnf
    secret_file /srv/mariadb/secret
    rescue_folder /srv/rescued
    restart_command /bin/sh /srv/mariadb/restart
}
`,
	"mariadb/stop": `cd /srv/mariadb; exec 9>running
until flock -w 0.2 9; do [ ! -s pid ] || kill "$(cat pid)"; done; rm -f pid
`,
	"mariadb/restart": `. /srv/mariadb/stop
setsid mariadbd --defaults-file=$PWD/drover.cnf --user=root --datadir=$PWD/data --tmpdir=$PWD --socket=$PWD/socket --pid-file=$PWD/pid \
  --innodb-buffer-pool-size=16M --innodb-log-file-size=16M --innodb-data-file-path=ibdata1:4M:autoextend --innodb-use-native-aio=0 >log 2>&1 &
`,
	"mariadb/drover.cnf": "",
}

func (s *dataStage) findAndRepair(ctx context.Context) {
	const price = "SELECT cents FROM shop.prices WHERE id=42"
	s.heading("A primary on " + origin + " with two replicas. A row is changed on one replica")
	s.show(Waiting{Text: "setting up replication"})

	for _, node := range lab.Servers {
		if s.err == nil {
			s.err = s.startReplication(ctx, node)
		}
	}

	s.queryOn(ctx, origin, "CREATE DATABASE shop")
	s.queryOn(ctx, origin, "CREATE TABLE shop.prices (id INT PRIMARY KEY, cents INT)")
	s.queryOn(ctx, origin, "INSERT shop.prices SELECT seq, 300 FROM shop.seq_1_to_1000")
	s.mariadb(ctx, origin, "verify")
	s.queryOn(ctx, "rs3", "SET sql_log_bin=0; UPDATE shop.prices SET cents=1 WHERE id=42")

	found := s.mariadb(ctx, origin, "verify || echo exit status $?")
	s.check("verify finds the changed row", "true", fmt.Sprint(strings.Contains(found, "row: id=42")), "on rs3")

	s.heading("A new copy repairs it")
	s.mariadb(ctx, "rs3", "rejoin --clone")
	s.mariadb(ctx, origin, "verify")
	s.check("the replica has the right row again", "300\n", s.queryOn(ctx, "rs3", price), "after a clone")
}

// startReplication starts another MariaDB on a server, and sets it up as the primary or as a replica.
func (s *dataStage) startReplication(ctx context.Context, node string) error {
	data := s.path(node, "mariadb/data")
	command := "drover mariadb -f /srv/db.conf init"

	err := errors.Join(os.MkdirAll(data, 0o700), database.InstallMariaDB(ctx, data))
	for name, text := range replicaFiles {
		err = errors.Join(err, os.WriteFile(s.path(node, name), []byte(text), 0o600))
	}

	if node == origin {
		command += " --primary"
	} else {
		err = errors.Join(err, os.Link(s.path(origin, "mariadb/secret"), s.path(node, "mariadb/secret")))
	}
	if err == nil {
		s.stops = append(s.stops, func() { _, _ = s.shell(context.Background(), node, "sh /srv/mariadb/stop") })
		_, err = s.shell(ctx, node, "sh /srv/mariadb/restart")
	}
	if err == nil {
		err = until(ctx, func() error {
			_, err := s.shell(ctx, node, replicaClient+"'DO 1'")
			return err
		})
	}

	if err == nil {
		_, err = s.shell(ctx, node, command)
	}

	return err
}

const replicaClient = "mariadb --no-defaults -S /srv/mariadb/socket -Ne "

func (s *dataStage) queryOn(ctx context.Context, node, statement string) string {
	return s.step("MariaDB "+node, statement+";", func() (string, error) {
		return s.shell(ctx, node, replicaClient+"'"+statement+"'")
	})
}

func (s *dataStage) mariadb(ctx context.Context, node, arguments string) string {
	line := "drover mariadb -f /srv/db.conf " + arguments
	return s.step(node, line, func() (string, error) { return s.shell(ctx, node, line) })
}

package mariadb

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

func withAdminPort(socket, theirs string) Account {
	return Account{Socket: socket, User: "root", AdminPort: func() *AdminPort {
		return &AdminPort{theirs, netip.MustParseAddrPort("192.0.2.1:3307"), "admin", "secret"}
	}}
}

func TestOnlyAFullServerIsAskedAtItsAdminPort(t *testing.T) {
	const full = "close some, or raise max_connections"
	socket := t.TempDir()
	mysql.RegisterDialContext("tcp", func(_ context.Context, address string) (net.Conn, error) { return nil, errors.New(address) })
	defer mysql.DeregisterDialContext("tcp")
	defer mysql.DeregisterDialContext("unix")

	for _, c := range []struct {
		name    string
		account Account
		answer  uint16
		want    string
	}{
		{"full", withAdminPort(socket, socket+"/."), sqlconn.CodeTooManyConnections, full + "; at the admin port: 192.0.2.1:3307"},
		{"a wrong password", withAdminPort(socket, socket), 1045, "check user and password_file"},
		{"the port of another server", withAdminPort(socket, socket+"/other"), sqlconn.CodeTooManyConnections, full},
		{"not managed", Account{Socket: socket, AdminPort: func() *AdminPort { return nil }}, sqlconn.CodeTooManyConnections, full},
		{"nobody to ask", Account{Socket: socket}, sqlconn.CodeTooManyConnections, full},
	} {
		mysql.RegisterDialContext("unix", func(context.Context, string) (net.Conn, error) { return nil, &mysql.MySQLError{Number: c.answer} })
		if _, err := c.account.Connect(t.Context()); !strings.HasSuffix(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want %s", c.name, err, c.want)
		}
	}
}

func TestBackupProgramTriesTheAdminPort(t *testing.T) {
	folder := t.TempDir()
	t.Setenv("PATH", folder+":"+os.Getenv("PATH"))

	for complaint, retry := range map[string]bool{"Failed to connect to MariaDB server": true, "Error: failed to copy": false} {
		script := "#!/bin/sh\n[ \"$MYSQL_PWD\" = secret ] || { echo " + complaint + " >&2; exit 1; }\necho 'completed OK!' >&2\n"
		if err := os.WriteFile(folder+"/mariadb-backup", []byte(script), 0o700); err != nil {
			t.Fatal(err)
		}

		job := Job{Account: withAdminPort(folder, folder), Work: folder}
		if err := job.run(t.Context(), io.Discard, &stages{}); err == nil || errors.Is(err, ErrTryAdminPort) != retry {
			t.Errorf("%s: got %v", complaint, err)
		}

		job.AtAdminPort = true
		if err := job.run(t.Context(), io.Discard, &stages{}); err != nil {
			t.Errorf("at the admin port: %v", err)
		}

		job.Account.AdminPort = nil
		if err := job.run(t.Context(), io.Discard, &stages{}); err == nil || errors.Is(err, ErrTryAdminPort) {
			t.Errorf("%s, without an admin port: got %v", complaint, err)
		}
	}
}

package backupcmd

import (
	"cmp"

	backupdb "github.com/drover-lvs/drover/internal/agent/backup/mariadb"
	"github.com/drover-lvs/drover/internal/agent/mariadb"
	"github.com/drover-lvs/drover/internal/cli/conffile"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon"
)

// agentAdminPort returns the admin port of the database that an agent manages, or nil.
func agentAdminPort(h daemon.Host) *backupdb.AdminPort {
	c, managed := h.Settings(mariadb.Kind().Name).(mariadb.Config)
	if !managed {
		return nil
	}
	return adminPortOf(&c)
}

// adminPort is agentAdminPort for a command.
func (f *backupFlags) adminPort() *backupdb.AdminPort {
	c, err := daemon.Settings[mariadb.Config](mariadb.Kind(), cmp.Or(f.file, conffile.Agent), syntax.Options{ID: f.id})
	if err != nil {
		return nil
	}
	return adminPortOf(&c)
}

func adminPortOf(c *mariadb.Config) *backupdb.AdminPort {
	address, user, password, err := c.AdminLogin()
	if err != nil { // init has yet to open the port
		return nil
	}
	return &backupdb.AdminPort{Socket: c.Socket, Address: address, User: user, Password: password}
}

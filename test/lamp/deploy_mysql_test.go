//go:build lamp

package lamp

import (
	"os/exec"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/database"
	"github.com/drover-lvs/drover/internal/lab/debian"
	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/internal/text/shell"
	"github.com/drover-lvs/drover/test/must"
)

// installMySQL replaces MariaDB with the MySQL in $prefix, in the layout of Oracle's packages for
// Debian. A package without files stands for its client, which WordPress depends on.
const installMySQL = `mkdir -p /tmp/client/DEBIAN
printf '%s\n' 'Package: mysql-community-client' 'Version: 8' 'Architecture: all' 'Maintainer: nobody' 'Description: none' \
    'Provides: virtual-mysql-client' >/tmp/client/DEBIAN/control
dpkg-deb --build /tmp/client /tmp/client.deb
systemctl disable --now mariadb.socket mariadb
dpkg --remove --force-depends $(dpkg-query -W -f '${db:Status-Status} ${Package}\n' 'mariadb-*' 'default-mysql-*' | sed -n '/mariadb-common/d; s/^installed //p')
dpkg --install /tmp/client.deb
rm -rf /run/mysqld /etc/mysql /var/lib/mysql /etc/init.d/mariadb /etc/systemd/system/m{ariadb,ysql}*
ln -s "$prefix"/bin/{mysql,mysqldump,mysqlbinlog,my_print_defaults} /usr/bin/
# Behind a link, mysqld would look for its plugins in /usr/lib.
printf '#!/bin/sh\nexec %q "$@"\n' "$prefix"/bin/mysqld | install /dev/stdin /usr/sbin/mysqld
mkdir -p /etc/mysql/mysql.conf.d
echo '!includedir /etc/mysql/mysql.conf.d/' >/etc/mysql/my.cnf
cat >/etc/mysql/mysql.conf.d/mysqld.cnf <<'END'
[client]
socket = /run/mysqld/mysqld.sock
[mysqld]
socket = /run/mysqld/mysqld.sock
datadir = /var/lib/mysql
bind-address = 127.0.0.1
mysqlx = OFF
END
cat >/etc/systemd/system/mysql.service <<'END'
[Service]
User=mysql
RuntimeDirectory=mysqld
Environment=MYSQLD_PARENT_PID=1
ExecStart=/usr/sbin/mysqld
ExecStartPost=/bin/sh -c 'until [ -S /run/mysqld/mysqld.sock ]; do sleep 0.2; done'
TimeoutSec=300
Restart=on-failure
RestartForceExitStatus=16
[Install]
WantedBy=multi-user.target
END
mysqld --initialize-insecure --user=mysql
systemctl daemon-reload
systemctl enable --now mysql`

// TestSoakDeployMySQL makes a cluster of a server that runs MySQL.
func TestSoakDeployMySQL(t *testing.T) {
	if database.MySQL() == "" {
		t.Fatal("DROVER_TEST_MYSQL is not set: run make soak-deploy")
	}

	s := bareMachines(t, "mysql", 3, debian.Bookworm, true)
	for _, node := range lab.Servers {
		copyFolder(t, s, node, database.MySQL())
		run(t, s, node, "prefix="+shell.Quote(database.MySQL())+"\nchmod a+x /root\n"+installMySQL)
	}

	growServer(t, s)
}

// copyFolder copies a folder of the host to the same path on a machine.
func copyFolder(t *testing.T, s lamp.Site, node, folder string) {
	pack := exec.CommandContext(t.Context(), "tar", "-cP", folder)
	stream, err := pack.StdoutPipe()
	must.NoError(t, err)
	must.NoError(t, pack.Start())

	unpack := s.Machine(node).Command(t.Context(), "tar", "-xP")
	unpack.Stdin = stream
	must.NoError(t, unpack.Run())
	must.NoError(t, pack.Wait())
}

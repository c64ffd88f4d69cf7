package mariadb

import (
	"cmp"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/net/flavor"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// Flavor returns the flavor of the server that this machine's packages have installed. Without one, it returns MariaDB.
func (c *Config) Flavor() flavor.Flavor { return cmp.Or(c.installed, flavor.MariaDB) }

func installedDefaults() Config { return defaultsFor(os.DirFS("/")) }

// secondOptionFile is the file that MySQL reads after /etc/my.cnf, which includes no folder in Oracle's .rpm packages.
const secondOptionFile = "/etc/mysql/my.cnf"

var includesFolder = lazy.Compile(`(?m)^!includedir\s+/etc/my\.cnf\.d/?\s*$`)

// defaultsFor returns the defaults for the machine with this root folder. The settings file of
// MySQL must come after the package's mysqld.cnf, and be in a folder that the package's AppArmor
// profile lets the server read.
func defaultsFor(root fs.FS) Config {
	has := func(paths ...string) bool {
		return slices.ContainsFunc(paths, func(path string) bool {
			_, err := fs.Stat(root, path)
			return err == nil
		})
	}

	c := defaults()
	if has("usr/sbin/mariadbd", "usr/libexec/mariadbd") || !has("usr/sbin/mysqld", "usr/libexec/mysqld") {
		return c
	}

	c.installed = flavor.MySQL
	if has("etc/mysql/mysql.conf.d") { // the .deb packages of Ubuntu and Oracle
		c.SettingsFile = "/etc/mysql/mysql.conf.d/zz-drover.cnf"
		c.Restart = []string{"systemctl", "restart", "mysql"}
		return c
	}

	c.Socket = "/var/lib/mysql/mysql.sock"
	c.SettingsFile = "/etc/my.cnf.d/zz-drover.cnf"
	c.Restart = []string{"systemctl", "restart", "mysqld"}

	main, _ := fs.ReadFile(root, "etc/my.cnf")
	second, err := fs.ReadFile(root, "etc/mysql/my.cnf")
	if !includesFolder.Match(main) && (err != nil || strings.HasPrefix(string(second), optionFileHead)) {
		c.SettingsFile = secondOptionFile
	}

	return c
}

// Reword returns a message with the commands in it named after the flavor: drover mysql, or drover mariadb.
func Reword(f flavor.Flavor, text string) string {
	if f != flavor.MySQL {
		return text
	}
	return strings.ReplaceAll(text, "drover mariadb ", "drover mysql ")
}

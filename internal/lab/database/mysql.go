package database

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
)

// MySQL returns the folder of the MySQL that runs in place of MariaDB, or "". It is the value of
// DROVER_TEST_MYSQL, and has the server and its client programs in bin.
func MySQL() string { return os.Getenv("DROVER_TEST_MYSQL") }

// UseMySQL puts the programs of that MySQL first in PATH, if one is chosen. Call it in TestMain.
func UseMySQL() error {
	if MySQL() == "" {
		return nil
	}

	// A folder of links keeps the other programs of the installation, such as its openssl and zstd, out of PATH.
	links, err := os.MkdirTemp("", "mysql")
	if err != nil {
		return err
	}

	for _, name := range []string{"mysqld", "mysql", "mysqladmin", "mysqlbinlog", "mysqldump", "my_print_defaults"} {
		program := filepath.Join(MySQL(), "bin", name)
		if _, err := os.Stat(program); err != nil {
			return fmt.Errorf("DROVER_TEST_MYSQL: %w", err)
		}

		if err := os.Symlink(program, filepath.Join(links, name)); err != nil {
			return err
		}
	}

	return os.Setenv("PATH", links+":"+os.Getenv("PATH"))
}

// SmallMySQL holds the mysqld options that keep a server's files and memory small. The doublewrite buffer stays on,
// because SIGKILL can tear a page.
var SmallMySQL = []string{
	"--innodb-buffer-pool-size=16M", "--innodb-redo-log-capacity=8M", "--innodb-log-buffer-size=2M", "--innodb-use-native-aio=0",
	"--innodb-doublewrite-pages=4", "--innodb-log-writer-threads=OFF", "--key-buffer-size=1M", "--mysqlx=OFF",
	"--performance-schema-digests-size=0", "--performance-schema-error-size=0", "--performance-schema-events-statements-history-long-size=0",
}

func installMySQL(ctx context.Context, data string) error {
	arguments := slices.Concat([]string{"--no-defaults", "--initialize-insecure", "--user=root", "--datadir=" + data, "--innodb-flush-method=nosync"}, SmallMySQL)
	if out, err := exec.CommandContext(ctx, filepath.Join(MySQL(), "bin", "mysqld"), arguments...).CombinedOutput(); err != nil {
		return fmt.Errorf("mysqld --initialize-insecure: %w: %s", err, out)
	}
	return os.Remove(filepath.Join(data, "auto.cnf")) // each copy gets a server_uuid of its own
}

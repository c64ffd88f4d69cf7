// Package backup makes, verifies and restores backups of a site's folders and its database. The
// commands and the agent's part run the same code; docs/design/backups.md explains it.
package backup

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"filippo.io/age"

	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
	"github.com/drover-lvs/drover/internal/agent/backup/schedule"
	"github.com/drover-lvs/drover/internal/agent/backup/store"
	"github.com/drover-lvs/drover/internal/agent/backup/tree"
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/flavor"
)

// Config is the block backup of drover.conf.
type Config struct {
	Repository store.Config
	Folders    []string
	Exclude    []string
	MariaDB    *MariaDB // nil: only files
	Recipients []string
	Identity   string

	Full, Differential, Incremental, Verify schedule.When

	Keep      catalog.Retention
	MaxShrink int // percent
	HashBase  bool
	Work      string
	Name      string
	Takeover  time.Duration
}

// MariaDB is the block mariadb or mysql inside the block backup.
type MariaDB struct {
	mariadb.Account
	Data          string // "": where the server of the backup had it
	LogsEvery     time.Duration
	MaxLag        time.Duration
	ServerOptions []string
	CloneFolder   string // "": Drover chooses
}

// Kind returns the daemon.Kind that runs backups in an agent.
func Kind() daemon.Kind {
	return KindWith(func(daemon.Host) []SyncedTree { return nil }, func(daemon.Host) *mariadb.AdminPort { return nil })
}

// KindWith returns the daemon.Kind that runs backups in an agent that may also sync files. The
// callback trees returns the folders that the agent syncs, and adminPort the port of the database
// that it manages, or nil.
func KindWith(trees func(daemon.Host) []SyncedTree, adminPort func(daemon.Host) *mariadb.AdminPort) daemon.Kind {
	return daemon.NewKind("backup", "back up folders and MariaDB, and prove that the backups restore", settings, Defaults, (*Config).check,
		func(h daemon.Host) daemon.Part[Config] { return newPart(h, trees, adminPort) })
}

// Defaults returns the settings of an empty backup block.
func Defaults() Config {
	c := Config{Keep: catalog.Retention{Full: 4}, MaxShrink: 50, HashBase: true, Takeover: 3 * time.Minute}
	c.Name, _ = os.Hostname()
	c.Full, _ = schedule.Parse([]string{"sunday", "03:00"})
	c.Incremental, _ = schedule.Parse([]string{"daily", "03:00"})
	c.Verify, _ = schedule.Parse([]string{"sunday", "05:00"})
	return c
}

var settings = keyword.Table[Config]{
	store.Keyword(func(c *Config) *store.Config { return &c.Repository }),
	{Name: "folder", Repeats: true, Values: "PATH", Help: "a folder to back up; may be repeated", Read: readFolder},
	{Name: "exclude", Repeats: true, Values: "PATTERN...", Help: "leave out a name such as *.log, or a whole path such as /var/www/cache; may be repeated", Read: readExclude},
	keyword.Block("mariadb", "{ ... }", "back up the MariaDB or MySQL on this machine", mariaDBSettings, beginMariaDB(""), nil),
	mysqlBlock(),
	{Name: "recipient", Repeats: true, Values: "KEY", Help: "encrypt to this public age key; may be repeated", Read: readRecipient},
	keyword.Path("identity", "the file with the secret age key; only verify and restore need it", func(c *Config) *string {
		return &c.Identity
	}),
	when("full", "when to take a full backup: sunday 03:00 (the default), mon-sat 03:00, daily 03:00, hourly, every 15min, or never", func(c *Config) *schedule.When {
		return &c.Full
	}),
	when("differential", "when to back up the changes since the newest full backup; default: never", func(c *Config) *schedule.When {
		return &c.Differential
	}),
	when("incremental", "when to back up the changes since the newest backup; default: daily 03:00", func(c *Config) *schedule.When {
		return &c.Incremental
	}),
	when("verify", "when to prove the newest backup by restoring it; default: sunday 05:00", func(c *Config) *schedule.When {
		return &c.Verify
	}),
	{Name: "keep_full", Values: "NUMBER", Help: "keep this many full backups, and all that came after the oldest of them; default: 4", Read: readKeepFull},
	{Name: "keep_for", Values: "TIME", Help: "also keep what it takes to go back this far, such as 30d", Read: readKeepFor},
	keyword.Of("max_shrink", "PERCENT", "a backup is incomplete if a folder has lost more than this share of its files or bytes, or MariaDB of its tables; default: 50%",
		readPercent, func(c *Config) *int { return &c.MaxShrink }),
	keyword.Switch("hash_base", "before a backup builds on an earlier backup, read that backup and check its "+
		"hashes. With off, check only the sizes; default: on", func(c *Config) *bool {
		return &c.HashBase
	}),
	keyword.Path("work_folder", "where backups are unpacked; it needs room for the whole site; default: the agent's state folder", func(c *Config) *string {
		return &c.Work
	}),
	keyword.Text("server_name", "NAME", "this server's name among those that share the repository; default: the host name", func(c *Config) *string {
		return &c.Name
	}),
	keyword.Duration("takeover",
		"if the server that takes the backups is silent for this long, another server takes over; default: 3min",
		func(c *Config) *time.Duration {
			return &c.Takeover
		}),
}

var mariaDBSettings = keyword.Table[MariaDB]{
	keyword.Path("socket", "the server's socket; default: /run/mysqld/mysqld.sock", func(m *MariaDB) *string {
		return &m.Socket
	}),
	keyword.Text("user", "NAME", "the account to log in with; default: root", func(m *MariaDB) *string {
		return &m.User
	}),
	keyword.Path("password_file", "a file that holds the account's password; default: no password", func(m *MariaDB) *string {
		return &m.PasswordFile
	}),
	keyword.Path("datadir", "where a restore puts the data while the server is stopped; default: where it was", func(m *MariaDB) *string {
		return &m.Data
	}),
	keyword.Duration("binlog_every", "how often to copy the binary logs. If the machine dies, the backups can lack "+
		"the writes of this period. 0 copies no logs; default: 10s", func(m *MariaDB) *time.Duration {
		return &m.LogsEvery
	}),
	keyword.Duration("max_lag", "a replica takes the backups while it is at most this far behind; default: 60s", func(m *MariaDB) *time.Duration {
		return &m.MaxLag
	}),
	keyword.Texts("server_option", "OPTION...", "options for the throw-away server, such as --plugin-load-add=provider_lz4", func(m *MariaDB) *[]string {
		return &m.ServerOptions
	}),
	keyword.Path("clone_folder", "where MySQL writes a copy of its data for each backup; default: its secure_file_priv, or else beside its data directory", func(m *MariaDB) *string {
		return &m.CloneFolder
	}),
}

func mysqlBlock() keyword.Row[Config] {
	row := keyword.Block("mysql", "{ ... }", "another name for the block mariadb", mariaDBSettings, beginMariaDB(flavor.MySQL), nil)
	row.Inner = nil // the documentation lists its keywords once
	return row
}

func beginMariaDB(called flavor.Flavor) func(*Config, *keyword.Line) (*MariaDB, error) {
	return func(c *Config, _ *keyword.Line) (*MariaDB, error) {
		if c.MariaDB != nil {
			return nil, errors.New("expected only one such block")
		}
		account := mariadb.Account{Socket: "/run/mysqld/mysqld.sock", User: "root", Called: called}
		c.MariaDB = &MariaDB{Account: account, LogsEvery: 10 * time.Second, MaxLag: time.Minute}
		return c.MariaDB, nil
	}
}

func when(name, help string, at func(*Config) *schedule.When) keyword.Row[Config] {
	return keyword.Of(name, "WHEN", help, func(l *keyword.Line) (schedule.When, error) {
		words, err := l.Texts()
		if err != nil {
			return schedule.When{}, err
		}
		return schedule.Parse(words)
	}, at)
}

func readFolder(c *Config, l *keyword.Line) error {
	path, err := l.Path()
	if err != nil {
		return err
	}
	if path == "/" {
		return errors.New("expected a folder below /, such as /var/www")
	}

	for _, other := range c.Folders {
		if tree.Within(path, other) || tree.Within(other, path) {
			return fmt.Errorf("%q overlaps %q: name only the outer one", path, other)
		}
	}

	c.Folders = append(c.Folders, path)
	return nil
}

// notPruned is what Drover does while a retention is in doubt.
const notPruned = "no backup is pruned"

func readKeepFull(c *Config, l *keyword.Line) (err error) {
	c.Keep.Full, err = l.Number(1, 10000)
	if l.Doubtful(notPruned) {
		c.Keep.Doubtful = true
	}
	return err
}

func readKeepFor(c *Config, l *keyword.Line) error {
	d, doubtful, err := l.Retention(notPruned)
	c.Keep.For = d
	c.Keep.Doubtful = c.Keep.Doubtful || doubtful
	return err
}

func readPercent(l *keyword.Line) (int, error) {
	text, err := l.Text()
	if err != nil {
		return 0, err
	}

	number, ok := strings.CutSuffix(text, "%")
	n, err := strconv.Atoi(number)
	if !ok || err != nil || n < 1 || n > 100 {
		return 0, fmt.Errorf("%q: expected a share from 1%% to 100%%", text)
	}

	return n, nil
}

func readRecipient(c *Config, l *keyword.Line) error {
	keys, err := l.Texts()
	if err == nil {
		c.Recipients = append(c.Recipients, keys...)
		_, err = parseRecipients(keys)
	}
	return err
}

func parseRecipients(keys []string) ([]age.Recipient, error) {
	if len(keys) == 0 {
		return nil, nil
	}

	all, err := age.ParseRecipients(strings.NewReader(strings.Join(keys, "\n")))
	if err != nil { // not quoted: it may be the secret key
		return nil, errors.New("expected a public key that begins with age1, as age-keygen -y prints it")
	}

	return all, nil
}

func (c *Config) check() error {
	switch {
	case c.Repository == store.Config{}:
		return errors.New("expected a repository in it")
	case len(c.Folders) == 0 && c.MariaDB == nil:
		return errors.New("expected a folder or a mariadb block in it")
	case c.Takeover < time.Second:
		return errors.New("expected a takeover of at least 1s")
	}

	for _, folder := range c.Folders {
		if c.Repository.Scheme == "" && tree.Within(c.Repository.Path, folder) || tree.Within(c.Work, folder) {
			return fmt.Errorf("expected the repository and the work_folder outside %q, which is backed up", folder)
		}

		for at := folder; at != "/"; at = filepath.Dir(at) {
			if tree.Excludes(c.Exclude).Match(at) {
				return fmt.Errorf("exclude leaves out all of %q: write the pattern as a whole path", folder)
			}
		}
	}

	return nil
}

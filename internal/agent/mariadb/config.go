// Package mariadb sets up a MariaDB or MySQL primary with its replicas, watches them, and moves the
// primary without losing a commit. All state is in the servers themselves, so commands need no
// agent. docs/design/database.md explains why it is safe.
//
// This package takes the locks and the steps. Below it, session talks to one server, topology describes the servers,
// decide judges what is safe, clone copies data, and compare checks a copy.
//
// Terms used in this package:
//   - A witness is a replica that has caught up and has semi-sync on, so it holds every commit that it has acknowledged.
//   - A primary is alone while it commits without waiting for a replica.
//   - The record is the replicated row of drover.state, which names the primary and its epoch.
//   - A note is a row of drover.notes, with facts that a failover needs.
//   - A term is a time in which one primary waits for a replica. With failover auto, the cluster's arbiters vote on its end.
//   - A server's facts are its replication state, as server.refresh last read it.
package mariadb

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/decide"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/flavor"
	"github.com/drover-lvs/drover/internal/text/glob"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// Config is the block mariadb of drover.conf. It is the same on every server.
type Config struct {
	Members      []Member
	VIPs         []netip.Addr
	AdminPort    int
	MaxLag       time.Duration
	DrainTimeout time.Duration
	Socket       string
	User         string
	PasswordFile string
	DefaultsFile string
	SettingsFile string
	SecretFile   string
	RescueFolder string
	Restart      []string

	AutoFailover  bool
	NeverAlone    bool // with AutoFailover: writes wait for a replica, however long
	FailoverLimit decide.Limit

	KeepNeededLogs bool

	VerifyEvery time.Duration // 0: never
	VerifySkip  []glob.Pattern

	installed flavor.Flavor // see Flavor
}

// A Member is a database server as the configuration names it.
type Member = wire.Member

// Kind returns the daemon.Kind with which an agent watches the database.
func Kind() daemon.Kind {
	kind := daemon.NewKind("mariadb", "watch the replication of MariaDB or MySQL, and hold the database's VIPs", keywords, installedDefaults, (*Config).check, newPart)
	kind.Alias = "mysql"
	return kind
}

func defaults() Config {
	return Config{
		AdminPort:     3307,
		MaxLag:        30 * time.Second,
		Socket:        "/run/mysqld/mysqld.sock",
		User:          "root",
		SettingsFile:  "/etc/mysql/mariadb.conf.d/90-drover.cnf",
		SecretFile:    "/etc/drover/mariadb.secret",
		RescueFolder:  "/var/backups/drover-mariadb",
		Restart:       []string{"systemctl", "restart", "mariadb"},
		FailoverLimit: decide.Limit{Count: 3, Period: 30 * time.Minute},
		DrainTimeout:  defaultDrainTimeout,
	}
}

var keywords = keyword.Table[Config]{
	{Name: "server", Repeats: true, Values: "NAME ADDRESS", Help: "a database server; one line for each, at least two", Read: readMember},
	{Name: "vip", Repeats: true, Values: "ADDRESS", Help: "the writer or reader VIP, for direct routing. Programs on this server " +
		"reach the VIP through the director; may be repeated", Read: readVIP},
	either("failover", "manual", "auto", "auto: the agents replace a dead primary, and bring it back as a replica; needs a cluster", func(c *Config) *bool {
		return &c.AutoFailover
	}),
	either("without_replica", "alone", "wait",
		"with failover auto: what the primary does when its last replica has died. With alone, it commits alone. With wait, writes wait",
		func(c *Config) *bool {
			return &c.NeverAlone
		}),
	keyword.Of("failover_limit", "COUNT PERIOD", "at most this many automatic failovers in the period; default 3 30m", readLimit, func(c *Config) *decide.Limit {
		return &c.FailoverLimit
	}),
	keyword.Number("admin_port", "PORT", "the server's second port, for replication and Drover; default 3307", 1, 65535, func(c *Config) *int {
		return &c.AdminPort
	}),
	keyword.Duration("max_lag", "raise an alarm when a replica is further behind; default 30s", func(c *Config) *time.Duration {
		return &c.MaxLag
	}),
	keyword.Of("drain_timeout", "TIME", "how long a switchover lets open connections finish, while new ones wait; at most 10s; default 5s",
		readDrainTimeout, func(c *Config) *time.Duration { return &c.DrainTimeout }),
	keyword.Switch("keep_needed_logs", "binary logs don't expire while another server or this machine's backups may lack them; default off", func(c *Config) *bool {
		return &c.KeepNeededLogs
	}),
	keyword.Duration("verify_every",
		"how often the primary's agent compares the replicas with the primary, such as 24h; default never",
		func(c *Config) *time.Duration {
			return &c.VerifyEvery
		}),
	{Name: "verify_skip", Repeats: true, Values: "PATTERN...", Help: "what verify and clones don't compare: DATABASE.NAME, a database's settings, or USER@HOST; * matches any text; may be repeated", Read: readSkip},
	file("socket", "where Drover logs in to the local server", func(c *Config) *string { return &c.Socket }),
	keyword.Text("user", "NAME",
		"the account with which Drover logs in at the socket. It needs all privileges; default root",
		func(c *Config) *string {
			return &c.User
		}),
	keyword.Path("password_file", "a file that holds the account's password. By default, Drover first tries no "+
		"password, and then the password in ~/.my.cnf or /etc/mysql/debian.cnf", func(c *Config) *string {
		return &c.PasswordFile
	}),
	keyword.Path("defaults_file", "a client option file with user and password, instead of password_file", func(c *Config) *string {
		return &c.DefaultsFile
	}),
	file("settings_file", "where init writes the server's settings (with MySQL, the default is in its package's folder)", func(c *Config) *string {
		return &c.SettingsFile
	}),
	file("secret_file", "the secret that all servers share, for root alone", func(c *Config) *string {
		return &c.SecretFile
	}),
	file("rescue_folder", "where rejoin saves rows that only this server has", func(c *Config) *string {
		return &c.RescueFolder
	}),
	keyword.Of("restart_command", "PROGRAM ARGUMENT...", "restarts the local server, or starts it; default systemctl restart mariadb, mysql or mysqld",
		(*keyword.Line).Texts, func(c *Config) *[]string { return &c.Restart }),
}

func file(name, help string, at func(*Config) *string) keyword.Row[Config] {
	return keyword.Path(name, help+"; default "+*at(new(defaults())), at)
}

var validName = lazy.Compile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)

func readMember(c *Config, l *keyword.Line) error {
	words, err := l.Texts()
	if err != nil || len(words) != 2 {
		return errors.New("expected a name and an address, as in: server db1 192.0.2.11")
	}
	if !validName.MatchString(words[0]) {
		return fmt.Errorf("%q: expected a name of letters, digits, dots and dashes", words[0])
	}

	a, err := netip.ParseAddr(words[1])
	a = a.Unmap()
	if err != nil || !a.IsGlobalUnicast() || a.Zone() != "" {
		return fmt.Errorf("%q: expected the IP address at which the other servers reach it", words[1])
	}
	if slices.ContainsFunc(c.Members, func(m Member) bool { return m.Name == words[0] || m.Address == a }) {
		return fmt.Errorf("%s %s: another server has that name or address", words[0], a)
	}

	c.Members = append(c.Members, Member{Name: words[0], Address: a})
	return nil
}

func readVIP(c *Config, l *keyword.Line) error {
	a, err := l.Address()
	if err != nil {
		return err
	}
	if !a.IsGlobalUnicast() {
		return fmt.Errorf("%s: expected a unicast address", a)
	}

	c.VIPs = append(c.VIPs, a.Unmap())
	return nil
}

func readSkip(c *Config, l *keyword.Line) error {
	words, err := l.Texts()
	for _, word := range words {
		pattern, err := glob.Parse(word)
		if err != nil {
			return fmt.Errorf("%q: %w", word, err)
		}
		c.VerifySkip = append(c.VerifySkip, pattern)
	}

	return err
}

func (c *Config) check() error {
	if len(c.Members) < 2 {
		return errors.New("expected at least two lines server NAME ADDRESS in it")
	}
	if c.PasswordFile != "" && c.DefaultsFile != "" {
		return errors.New("expected password_file or defaults_file, not both")
	}

	for _, m := range c.Members {
		if slices.Contains(c.VIPs, m.Address) {
			return fmt.Errorf("vip %s is the address of %s: expected an address of its own", m.Address, m.Name)
		}
	}

	return nil
}

// self returns the member whose address this machine has.
func (c *Config) self() (Member, error) {
	own, err := net.InterfaceAddrs()
	if err != nil {
		return Member{}, fmt.Errorf("list this machine's addresses: %w", err)
	}

	var names []string
	for _, m := range c.Members {
		for _, a := range own {
			if p, err := netip.ParsePrefix(a.String()); err == nil && p.Addr() == m.Address {
				return m, nil
			}
		}
		names = append(names, m.Name)
	}

	return Member{}, fmt.Errorf("this machine has the address of no database server: run this on one of %s",
		strings.Join(names, ", "))
}

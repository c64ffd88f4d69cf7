package mariadb

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// A Cluster is the view of all database servers from the local server. It is not safe for concurrent use.
type Cluster struct {
	config  Config
	secret  secret
	servers servers
	self    *server
	meter   *progress.Meter

	lockWait   time.Duration // of lockAll
	quorum     *quorum       // see needQuorum
	ownsQuorum bool
	automatic  bool  // a failover counts against failover_limit
	uncounted  error // why the database has no note of the last failover

	seen     inspection
	stalls   map[string]stall // by server
	stallsAt time.Time        // when they were last tracked
	upkeep   upkeepWatch
	loginsAt time.Time // of the last tryLogins

	// Unused lists the servers that a director would send no writes to. A failover avoids them.
	Unused wire.Unused

	// Notify, if set, receives a sentence before a step that affects the site's writes.
	Notify func(string)
}

// Open returns a Cluster for this machine. It reads the secret, but does not connect yet. meter, which may be nil,
// receives the progress of long steps.
func Open(config Config, meter *progress.Meter) (*Cluster, error) {
	c, err := newCluster(config, meter)
	if err != nil {
		return nil, err
	}
	if c.secret, err = readSecret(config.SecretFile); err != nil {
		return nil, err
	}
	return c, nil
}

var errNotAsked = errors.New("not connected")

func newCluster(config Config, meter *progress.Meter) (*Cluster, error) {
	self, err := config.self()
	if err != nil {
		return nil, err
	}
	c := &Cluster{config: config, meter: meter, lockWait: lockWait}
	for _, m := range config.Members {
		s := &server{Member: m, err: errNotAsked}
		if m == self {
			c.self = s
		}
		c.servers = append(c.servers, s)
	}
	return c, nil
}

// Close ends all sessions, and so releases their locks.
func (c *Cluster) Close() {
	for _, s := range c.servers {
		s.drop(errNotAsked)
	}
	c.closeQuorum()
}

// drop closes the SQL session with s and forgets the server's state. The server then counts as down, with the given error.
func (s *server) drop(why error) {
	if s.Session != nil {
		s.Close()
	}
	s.facts, s.err, s.nextLogin = facts{}, why, nil
}

func (c *Cluster) connect(ctx context.Context, s *server) error {
	ctx, cancel := context.WithTimeout(ctx, session.AnswerTimeout)
	defer cancel()
	conn, err := c.login(ctx, s.Member)
	if err != nil {
		return session.MarkRefusal(err)
	}
	conn.ServerName = s.Name
	s.Session = conn
	s.dialect = chooseDialect(conn.Version.Flavor)
	return nil
}

// login opens a session with m: through the Unix socket if m is the local server, and otherwise at the admin port. The
// socket counts against max_connections and the admin port does not, so login falls back to the admin port if the local
// server is full.
func (c *Cluster) login(ctx context.Context, m Member) (*session.Session, error) {
	atAdminPort := func() (*session.Session, error) {
		address := netip.AddrPortFrom(m.Address, uint16(c.config.AdminPort)).String()
		return session.Dial(ctx, "tcp", address, adminAccount, c.secret.password(adminAccount))
	}
	if m != c.self.Member {
		return atAdminPort()
	}
	s, _, err := c.config.dialLocal(ctx)
	if sqlconn.IsError(err, sqlconn.CodeTooManyConnections) {
		if s, err := atAdminPort(); err == nil {
			return s, nil
		}
	}
	return s, err
}

// aside runs job in a second session with s. So if a commit hangs in job, the first session can still end and release the
// server's advisory lock.
func (c *Cluster) aside(ctx context.Context, s *server, job func(*server) error) error {
	second, err := c.connectAgain(ctx, s)
	if err != nil {
		return err
	}
	defer second.Close()

	return job(second)
}

// connectAgain returns s with a new session, and without facts. The caller must close the session.
func (c *Cluster) connectAgain(ctx context.Context, s *server) (*server, error) {
	second := &server{Member: s.Member}

	err := c.connect(ctx, second)
	if session.IsRefusal(err) {
		return nil, fmt.Errorf("%s: %w", s.Name, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %s", s.Name, session.Brief(err))
	}

	return second, nil
}

// visit rereads the state of the server s (s.facts), and reconnects if its session has failed. An error is left in s.err.
func (c *Cluster) visit(ctx context.Context, s *server) {
	if s.look(ctx) != nil {
		s.drop(s.err)
		s.err = c.connect(ctx, s)
		_ = s.look(ctx) // the error is in s.err
	}
}

// survey rereads the state of all servers (server.facts) in parallel, and reconnects where a session has failed.
func (c *Cluster) survey(ctx context.Context) {
	c.servers.atOnce(func(s *server) { c.visit(ctx, s) })
	_ = c.refuseMixed() // the error is in s.err
}

// needSelf returns an error with advice if the local server can't be used, and nil if it answers.
func (c *Cluster) needSelf() error {
	err := c.self.err
	if _, ok := errors.AsType[session.UnsupportedError](err); ok || err == nil || session.IsLoginError(err) {
		return err
	}
	if sqlconn.IsError(err, sqlconn.CodeTooManyConnections) {
		return fmt.Errorf("clients use up max_connections, and Drover can't log in on port %d: close some connections", c.config.AdminPort)
	}
	if session.IsRefusal(err) {
		return c.unseen(c.self, err)
	}
	return fmt.Errorf("can't reach %s at %s (%s): start it first", c.Flavor(), c.config.Socket, session.Brief(err))
}

type servers []*server

func (l servers) where(keep func(*server) bool) servers {
	return slices.DeleteFunc(slices.Clone(l), func(s *server) bool { return !keep(s) })
}

func (l servers) without(some ...*server) servers {
	return l.where(func(s *server) bool { return !slices.Contains(some, s) })
}

func (l servers) usable() servers { return l.where((*server).usable) }
func (l servers) silent() servers { return l.where(func(s *server) bool { return s.err != nil }) }

func (l servers) names() []string {
	names := make([]string, len(l))
	for i, s := range l {
		names[i] = s.Name
	}
	return names
}

func (l servers) String() string { return strings.Join(l.names(), ", ") }

func (l servers) named(name string) (*server, error) {
	if i := slices.Index(l.names(), name); i >= 0 {
		return l[i], nil
	}
	return nil, fmt.Errorf("no server is named %q: expected one of %s", name, l)
}

func (l servers) atOnce(f func(*server)) {
	var all sync.WaitGroup
	for _, s := range l {
		all.Go(func() { f(s) })
	}
	all.Wait()
}

// latest returns the newest record of which server is the primary: the one with the highest epoch, which grows with each
// promotion. It considers only the servers that answer and have the cluster's data.
func (l servers) latest() (r record) {
	for _, s := range l.usable() {
		if s.record.epoch > r.epoch || s.record.epoch == r.epoch && s.claims() {
			r = s.record
		}
	}
	return r
}

// primary returns the server that the newest row of drover.state names as the primary, writable or not. It returns nil if
// that server is down, or has become a replica.
func (l servers) primary() *server {
	for _, s := range l {
		if s.claims() && s.record.epoch == l.latest().epoch && s.source.host == "" {
			return s
		}
	}
	return nil
}

// writer returns the primary if it is writable, or else nil.
func (l servers) writer() *server {
	if p := l.primary(); p != nil && p.writable {
		return p
	}
	return nil
}

var errBusy = errors.New("another drover mariadb command is at work: try again when it has ended")

// lockWait is how long a command waits for a server's advisory lock (GET_LOCK). It outlasts an agent's automatic repair
// step, and the session of a machine that vanished while it held the lock.
const lockWait = session.IdleTimeout + 5*time.Second

// lock takes the advisory lock (GET_LOCK) of each server in address order, waiting up to wait for each, and then
// refreshes their facts. Code that changes a server must hold its lock.
func (l servers) lock(ctx context.Context, wait time.Duration) error {
	byAddress := func(a, b *server) int { return a.Address.Compare(b.Address) }
	for _, s := range slices.SortedFunc(slices.Values(l), byAddress) {
		ctx, cancel := context.WithTimeout(ctx, wait+session.AnswerTimeout)
		r, err := s.One(ctx, "SELECT GET_LOCK('drover', ?) locked", wait.Seconds())
		cancel()
		if err != nil {
			s.drop(err)
		} else if r["locked"] != "1" {
			return fmt.Errorf("%s: %w", s.Name, errBusy)
		}
	}
	l.atOnce(func(s *server) { _ = s.look(ctx) }) // the error is in s.err
	return ctx.Err()
}

// lockAll takes the advisory lock of each server that answers and is set up. It fails if another command has promoted a
// server since their state was last read, or if the primary refuses the login.
func (c *Cluster) lockAll(ctx context.Context) error {
	for _, s := range c.servers {
		if _, ok := errors.AsType[session.UnsupportedError](s.err); ok {
			return fmt.Errorf("%s: %w", s.Name, s.err)
		}
	}
	if err := c.seePrimary(); err != nil {
		return err
	}
	before := c.servers.latest().epoch
	if before == 0 {
		return errors.New("no server that is set up answers: see drover mariadb status")
	}
	if err := c.servers.usable().lock(ctx, c.lockWait); err != nil {
		return err
	}
	if now := c.servers.latest(); now.epoch > before {
		return fmt.Errorf("another command has just made %s the primary: see drover mariadb status", now.name)
	}
	return c.seePrimary()
}

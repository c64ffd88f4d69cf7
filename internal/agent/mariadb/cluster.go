package mariadb

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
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

var errNotConnected = errors.New("not connected")

func newCluster(config Config, meter *progress.Meter) (*Cluster, error) {
	self, err := config.self()
	if err != nil {
		return nil, err
	}

	c := &Cluster{config: config, meter: meter, lockWait: lockWait}
	for _, m := range config.Members {
		s := newServer(m)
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
		s.markDown(errNotConnected)
	}
	c.closeQuorum()
}

// markDown closes the SQL session with s and forgets the server's state. The server then counts as
// down, with the given error.
func (s *server) markDown(why error) {
	if s.Session != nil {
		s.Close()
	}
	s.Facts = topology.Facts{}
	s.Err = why
	s.LoginErr = nil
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

// withSession runs job in a second session with s. So if a commit hangs in job, the first session
// can still end and release the server's advisory lock.
func (c *Cluster) withSession(ctx context.Context, s *server, job func(*server) error) error {
	second, err := c.connectAgain(ctx, s)
	if err != nil {
		return err
	}
	defer second.Close()

	return job(second)
}

// connectAgain returns s with a new session, and without facts. The caller must close the session.
func (c *Cluster) connectAgain(ctx context.Context, s *server) (*server, error) {
	second := &server{State: topology.State{Member: s.Member}}

	err := c.connect(ctx, second)
	if session.IsRefusal(err) {
		return nil, fmt.Errorf("%s: %w", s.Name, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %s", s.Name, session.Brief(err))
	}

	return second, nil
}

// probe rereads the state of the server s (s.Facts), and reconnects if its session has failed. An
// error is left in s.Err.
func (c *Cluster) probe(ctx context.Context, s *server) {
	if s.refresh(ctx) != nil {
		s.markDown(s.Err)
		s.Err = c.connect(ctx, s)
		if s.Err == nil && s.statusHangs(ctx) {
			s.markDown(sqlconn.ErrStatusHangs)
		}
		_ = s.refresh(ctx) // the error is in s.Err
	}
}

// statusHangs reports whether earlier probes are stuck on s. In doubt it reports false, and the probe finds out.
func (s *server) statusHangs(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, session.AnswerTimeout)
	defer cancel()

	r, _ := s.One(ctx, sqlconn.StatusHangs)
	return r["hangs"] == "1"
}

// probeAll rereads the state of all servers (server.Facts) in parallel, and reconnects where a session has failed.
func (c *Cluster) probeAll(ctx context.Context) {
	c.servers.inParallel(func(s *server) { c.probe(ctx, s) })
	_ = c.refuseMixed() // the error is in s.Err
}

// needSelf returns an error with advice if the local server can't be used, and nil if it answers.
func (c *Cluster) needSelf() error {
	err := c.self.Err
	if _, ok := errors.AsType[session.UnsupportedError](err); ok || err == nil || session.IsLoginError(err) {
		return err
	}
	if sqlconn.IsError(err, sqlconn.CodeTooManyConnections) {
		return fmt.Errorf("clients use up max_connections, and Drover can't log in on port %d: close some connections",
			c.config.AdminPort)
	}
	if session.IsRefusal(err) {
		return c.refusalError(c.self, err)
	}

	return fmt.Errorf("can't reach %s at %s (%s): start it first", c.Flavor(), c.config.Socket, session.Brief(err))
}

// notify sends a sentence to the operator.
func (c *Cluster) notify(format string, args ...any) {
	if c.Notify != nil {
		c.Notify(fmt.Sprintf(format, args...))
	}
}

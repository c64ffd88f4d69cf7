package model

import (
	"net"
	"strconv"
	"time"

	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// A Pool is a set of servers that answer the same requests.
type Pool struct {
	At        syntax.Position
	Name      string
	Scheduler Scheduler
	HashOn    HashKey // for ConsistentHash
	Servers   []Server
	Discover  *Discover // adds the servers of a registry; may be nil

	Sorry      *Server // serves while the pool has no quorum
	SorryPage  string  // file that is sent with 503 when no server can take a request
	OneBackup  bool    // only the first backup server that is up serves
	Quorum     int     // sum of weights, at least 1
	Hysteresis int

	Cookie         string // name of the cookie that keeps a client on its server; empty for none
	Protocol       Protocol
	TLS            *ServerTLS // nil for plain text
	SendProxy      int        // version of the PROXY protocol header, 1 or 2; 0 for none
	ConnectTimeout time.Duration
	Retries        int   // attempts after the first
	RetryOn        []int // statuses on which a GET or HEAD goes to another server
	Queue          int   // requests that may wait while all servers are at MaxConn
	QueueTimeout   time.Duration

	RetryWhen     []Failure   // after which a request goes to another server; none means all but FailedMalformed
	RetryMethods  Methods     // that may be repeated although a server has got them; empty means GET and HEAD
	RetryServer   RetryServer // empty means only servers that the request has not tried
	NoRetryBudget bool
	Passive       *Passive // nil for no passive health
	Reuse         Reuse

	CloseWhenDown bool // a server's tunnels and TCP connections end when its checks fail
}

// A Failure is a way in which a server fails a request.
type Failure string

// The failures.
const (
	FailedConnect   Failure = "connect"
	FailedBroken    Failure = "broken" // the connection ended before the response began
	FailedTimeout   Failure = "timeout"
	FailedMalformed Failure = "malformed"
	NoFailure       Failure = "never" // stands alone in RetryWhen, so that only RetryOn moves a request on
)

// A RetryServer says where a request may go that a server has got, and has failed.
type RetryServer string

// The choices.
const (
	SameServer RetryServer = "same"
	AnyServer  RetryServer = "any" // first those that the request has not tried
)

// Methods are a class of request methods.
type Methods string

// The classes.
const (
	Idempotent Methods = "idempotent" // all but POST, PATCH and LOCK
	AllMethods Methods = "all"
)

// Passive takes a server out for a while when its requests fail or hang, whatever its checks say.
type Passive struct {
	Failures int           // in a row that take a server out
	Time     time.Duration // for which it stays out
	Statuses []int         // that count as failures
	Hang     time.Duration // after which a request without a response counts as a failure; 0 for never
}

// Reuse says how long connections to servers are kept. A zero field means the default.
type Reuse struct {
	Off         bool
	IdleTimeout time.Duration
	MaxIdle     int  // connections to one server
	MaxRequests int  // on one connection
	PerClient   bool // a connection serves only one connection of a client
}

// A Discover is the discover block of a pool.
type Discover struct {
	Settings *discoverconf.Discover
	Server   Server // what each found server is like; it has no Host
}

// A Server is a real_server block of a pool.
type Server struct {
	At        syntax.Position
	Host      string // an IP address, or a DNS name: each of its addresses is a server
	Port      uint16
	Socket    string // the path of a Unix socket, instead of Host and Port
	Weight    int
	MaxConn   int  // requests at once; 0 means no limit
	Backup    bool // serves only while no other server can
	Found     bool // a discover block has added it
	Leaving   bool // it is found, and stays only for its requests in progress
	SlowStart time.Duration
	// Checks are the director's. For a DNS name, an address that is not valid in Endpoint.Addr
	// stands for each of the name's.
	Checks []checker.Check
}

// UnixPrefix begins the address of a Unix socket.
const UnixPrefix = "unix:"

// Address returns HOST:PORT, or unix:PATH.
func (s *Server) Address() string {
	if s.Socket != "" {
		return UnixPrefix + s.Socket
	}
	return net.JoinHostPort(s.Host, strconv.Itoa(int(s.Port)))
}

// A Scheduler picks the server for each request.
type Scheduler string

// The schedulers. All but First respect weights.
const (
	RoundRobin     Scheduler = "rr"
	Random         Scheduler = "random"
	LeastActive    Scheduler = "lc"
	ConsistentHash Scheduler = "hash"
	First          Scheduler = "first" // below its MaxConn
)

// A HashKey is the part of a request that ConsistentHash hashes.
type HashKey struct {
	On   Property // Source, Path, Query (the path with its query), Header, Cookie or Value
	Name string   // of the header or cookie; for Value, the template
}

// A Protocol is the version of HTTP that a pool's servers speak.
type Protocol string

// The protocols. gRPC needs HTTP2.
const (
	HTTP1 Protocol = "http1"
	HTTP2 Protocol = "http2"
	FCGI  Protocol = "fastcgi"
)

// ServerTLS says how a server's certificate is verified.
type ServerTLS struct {
	Name     string // sent by SNI and verified; empty means the server's Host
	CAFile   string // empty means the system's roots
	Insecure bool   // accept any certificate
}

// AnyName as the Name of a ServerTLS accepts a certificate of its roots for any name.
const AnyName = "*"

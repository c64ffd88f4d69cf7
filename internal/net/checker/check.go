// Package checker probes the health of real servers. It has keepalived's checks, and the checks of ldirectord that
// keepalived lacks. It knows nothing of pools: internal/config/pool turns the results into weights.
package checker

import (
	"crypto/tls"
	"encoding/json"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// A Check describes a probe that is sent to one server at intervals. Checks with the same Key run only once, however
// many virtual servers they belong to.
type Check struct {
	Kind Kind
	Timing
	Endpoint
	VIPs *VIPs `json:"-"` // set by the Runner
	// Kind selects which of these is set. TCP_CHECK and PING_CHECK need none.
	HTTP   *HTTP   `json:",omitempty"`
	SMTP   *SMTP   `json:",omitempty"`
	DNS    *DNS    `json:",omitempty"`
	UDP    *UDP    `json:",omitempty"`
	Misc   *Misc   `json:",omitempty"`
	File   *File   `json:",omitempty"`
	BFD    *BFD    `json:",omitempty"`
	Dialog *Dialog `json:",omitempty"`
}

// Kind is the type of a check, named after its block in keepalived.conf.
type Kind string

// The kinds of check.
const (
	KindTCP    Kind = "TCP_CHECK"
	KindHTTP   Kind = "HTTP_GET"
	KindSSL    Kind = "SSL_GET"
	KindSMTP   Kind = "SMTP_CHECK"
	KindDNS    Kind = "DNS_CHECK"
	KindUDP    Kind = "UDP_CHECK"
	KindPing   Kind = "PING_CHECK"
	KindMisc   Kind = "MISC_CHECK"
	KindFile   Kind = "FILE_CHECK"
	KindBFD    Kind = "BFD_CHECK"    // not run by a Runner: the BFD session reports its state
	KindDialog Kind = "DIALOG_CHECK" // ldirectord's protocols; Drover's own
)

// Timing says when a check runs and how often it is retried.
type Timing struct {
	Delay      time.Duration // delay_loop: time between probes; at least half of it passes after a result
	Warmup     time.Duration // the first probe starts at a random time within this; 0 means at once
	Timeout    time.Duration // connect_timeout: applies to each step that waits for the server
	Retry      int           // a server that is up goes down after Retry+1 failures in a row
	RetryDelay time.Duration // delay_before_retry: replaces Delay after a failure, while retries are left
	StartDown  bool          // alpha: the server counts as down, not up, until the first result
	LogAll     bool          // log_all_failures: report every failed probe, not only the last retry
}

// An Endpoint is the destination and the source of a check's connections.
type Endpoint struct {
	Addr      netip.AddrPort // connect_ip and connect_port, by default the real server's
	Bind      netip.AddrPort `json:",omitzero"`  // bindto and bind_port; the kernel chooses what is zero
	Interface string         `json:",omitempty"` // bind_if
	Mark      uint32         `json:",omitempty"` // fwmark: SO_MARK of the socket
	// Via is the real server to probe when Addr is the VIP (check_via). Unless Bind is set, the source is this host's
	// address towards Via. The kernel would choose the VIP, which the server has too.
	Via netip.Addr `json:",omitzero"`
	// ProxyHeader means that the server expects a PROXY protocol header on each TCP connection.
	ProxyHeader bool `json:",omitempty"`
	// Socket is the path of a Unix socket, in place of all addresses. Only TCP_CHECK, HTTP_GET and SSL_GET use it.
	Socket string `json:",omitempty"`
}

// HTTP holds the settings of HTTP_GET and SSL_GET.
type HTTP struct {
	URLs         []URL
	Version      Version
	FastRecovery bool // fast_recovery: has no effect, because each probe requests all URLs
	VirtualHost  string
	SNI          bool     // enable_sni: send the virtual host as the TLS server name
	SNIName      string   `json:",omitempty"` // sni_name: send this name instead
	TLSCompliant bool     `json:",omitempty"` // tls_compliant: fail if the connection ends without close_notify
	TLS          *TLS     `json:",omitempty"` // the SSL block: key, certificate and CA
	Request      *Request `json:",omitempty"` // nil for keepalived's
}

// A Request replaces the method and the headers that keepalived sends. It has a Host header only for a virtual host.
type Request struct {
	Method  string
	Headers []string // whole lines, such as "Accept: text/plain"
}

// Version is a value of http_protocol.
type Version string

// The values of http_protocol.
const (
	HTTP10  Version = "1.0"  // "GET / HTTP/1.0"
	HTTP11  Version = "1.1"  // with "Connection: close"
	HTTP10C Version = "1.0C" // 1.0 with "Connection: close"
	HTTP10K Version = "1.0K" // 1.0 with keep-alive
	HTTP11K Version = "1.1K" // 1.1 with keep-alive
)

// URL is a page to request, and the conditions that the response must all meet.
type URL struct {
	Path        string
	VirtualHost string        `json:",omitempty"` // overrides HTTP.VirtualHost
	Status      []StatusRange `json:",omitempty"` // empty means 200 to 299
	Digest      string        `json:",omitempty"` // MD5 of the body, 32 hexadecimal digits
	Regex       *Regex        `json:",omitempty"`
}

// StatusRange is an inclusive range of HTTP statuses.
type StatusRange struct{ From, To int }

// Regex is an expression that the body must match, or must not match if Not is set.
type Regex struct {
	Pattern   string
	Flags     string `json:",omitempty"` // regex_options: i, m, s and U, as in (?imsU)
	Not       bool   `json:",omitempty"` // regex_no_match
	MinOffset int    `json:",omitempty"` // regex_min_offset: matches that start earlier don't count
	MaxOffset int    `json:",omitempty"` // regex_max_offset; 0 means no limit
	compiled  *regexp.Regexp
}

// TLS holds the client certificate and the CA of SSL_GET. As in keepalived, the server's certificate is verified only
// if there is a CA.
type TLS struct {
	Certificates []tls.Certificate `json:"-"`
	CA           []byte            `json:",omitempty"` // PEM; if empty, any certificate is accepted
	Print        string            // fingerprint of key and certificate, which makes them part of the Key
}

// SMTP holds the settings of SMTP_CHECK. The greeting and the reply to HELO must be 2xx.
type SMTP struct {
	HELO string // helo_name
}

// DNS holds the settings of DNS_CHECK. Any response without an error code passes.
type DNS struct {
	Type string // "A", "AAAA", "SOA", ...
	Name string // "." by default
}

// UDP holds the settings of UDP_CHECK. The datagram must not be refused, and must be answered if Require is set.
type UDP struct {
	Payload   []byte `json:",omitempty"`
	Require   bool   `json:",omitempty"` // require_reply
	Reply     []byte `json:",omitempty"` // reply_data: the expected start of the reply
	ReplyMask []byte `json:",omitempty"` // the bits of Reply to compare; empty means all
	MinReply  int    `json:",omitempty"` // bytes
	MaxReply  int    `json:",omitempty"` // bytes; both limits apply only if Reply is set
}

// Misc holds the settings of MISC_CHECK, which runs a program and looks at its exit status.
type Misc struct {
	Command []string
	Timeout time.Duration // then the program and its children are killed; 0 means the check's delay
	Dynamic bool          // misc_dynamic: an exit status of 2 to 255 sets the weight to status-2
	User    string        `json:",omitempty"` // name or number; empty means the default user
	Group   string        `json:",omitempty"`
	Refused string        `json:",omitempty"` // if set, the program is not run and the check fails with this reason
}

// File holds the settings of FILE_CHECK, where a number in a file changes the server's weight.
type File struct {
	Path    string
	Weight  int  // Weight*number is added to the server's weight; if 0, any number but 0 means down
	Reverse bool // weight N reverse: inverts the effect
}

// BFD holds the settings of BFD_CHECK. The server is up while the named BFD session is up.
type BFD struct {
	Name string // of the bfd_instance
}

// Dialog holds the settings of one of ldirectord's protocol checks.
type Dialog struct {
	Protocol string // "mysql", "pgsql", "redis", "ldap", "imap", "pop", "ftp", "simple"
	TLS      bool   `json:",omitempty"`
	User     string `json:",omitempty"`
	Password string `json:",omitempty"`
	Database string `json:",omitempty"`
	Request  string `json:",omitempty"`
	Receive  string `json:",omitempty"` // a regular expression that the answer must match
	// For MySQL only:
	PasswordFile string `json:",omitempty"` // in place of Password
	Role         *Role  `json:",omitempty"` // in place of Request
}

// Key returns the identity of the check. Checks with equal keys run only once.
func (c *Check) Key() Key {
	text, err := json.Marshal(c)
	if err != nil {
		panic(err) // every Check can be marshalled
	}

	for _, s := range c.rawStrings() {
		if !utf8.ValidString(s) { // JSON maps all invalid bytes to the same character
			text = strconv.AppendQuote(text, s)
		}
	}

	return Key(text)
}

// rawStrings returns the check's settings that can hold arbitrary bytes, such as paths and passwords. Key needs them
// because JSON maps all invalid UTF-8 to the same character.
func (c *Check) rawStrings() (all []string) {
	switch {
	case c.HTTP != nil:
		for _, u := range c.HTTP.URLs {
			all = append(all, u.Path, c.virtualHost(&u))
		}
	case c.Misc != nil:
		all = c.Misc.Command
	case c.File != nil:
		all = []string{c.File.Path}
	case c.Dialog != nil:
		d := c.Dialog
		all = []string{d.User, d.Password, d.PasswordFile, d.Database, d.Request}
	}

	return all
}

// A Key identifies a check by all of its settings.
type Key string

// A Result is the outcome of one probe.
type Result struct {
	At     time.Time     // when it ended
	Took   time.Duration // from the first packet to the verdict
	OK     bool
	Reason string // why it failed: "HTTP status 503, expected 200-299"; empty if OK
	Weight int    // FILE_CHECK: added to the server's weight; with SetsWeight: replaces it
	// SetsWeight is true if the program of a MISC_CHECK with misc_dynamic exited with 2 to 255.
	SetsWeight bool
	Note       string // a warning about a response that passed
	Full       bool   // the check has passed, but the database has no room for another client
	TimedOut   bool   // it has failed because no answer came
	Final      bool   // the server has the wrong Role: no retry is needed
	// Holds is true if new connections to a database's primary should wait, although its check may still be up: a
	// switchover has asked for that, or the probe has failed.
	Holds bool
}

// A State is the current state of a check. The zero value is down and has never run.
type State struct {
	Up       bool
	HasRun   bool
	Failures int       // in a row
	Weight   int       // of the last Result
	Last     Result    // zero until the first probe ends
	Since    time.Time // when Up last changed; zero if it never did
	Note     string    // the latest Note that was not empty
	LastFull time.Time // of the latest Result with Full
	Hung     bool      // it is up, and the last probe before it came up had timed out
}

// A Report announces a change of state, or a failure or warning that should be logged.
type Report struct {
	Key     Key
	State   State
	Changed bool // Up, Weight or Last.Holds has changed
}

// Keyword returns the check's name in keepalived.conf, such as MYSQL_CHECK. It differs from Kind for a dialog check.
func (c *Check) Keyword() string {
	if c.Kind == KindDialog && c.Dialog != nil {
		return strings.ToUpper(c.Dialog.Protocol) + "_CHECK"
	}
	return string(c.Kind)
}

package model

import (
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// A Rule is one block of a site. The first rule that matches a request supplies its Actions. The Guards of every
// matching rule apply.
type Rule struct {
	At      syntax.Position
	When    []Condition // all must hold
	Guards  Guards
	Actions Actions
}

// A Condition tests one property of a request. It holds if any pattern matches, or with Not if none does.
type Condition struct {
	On         Property
	Name       string         // of the header or cookie
	Patterns   []string       // globs in which * also matches a slash; none means "is present"
	Networks   []netip.Prefix // for Source, instead of Patterns
	IgnoreCase bool
	Not        bool
}

// A Property is a part of a request that a Condition can test. Its value is the keyword of the block.
type Property string

// The properties.
const (
	Path   Property = "path" // decoded, without dot segments or repeated slashes
	Host   Property = "host"
	Method Property = "method"
	Header Property = "when_header"
	Cookie Property = "cookie"
	Query  Property = "query"  // the raw query string
	Source Property = "source" // the client's address
	Scheme Property = "scheme" // http or https
)

// Guards refuse requests.
type Guards struct {
	Allow   []netip.Prefix // if not empty, other clients get 403
	Deny    []netip.Prefix // these clients get 403
	Limit   *Limit
	MaxBody int64 // bytes; larger requests get 413. 0 means no limit of its own
}

// A Limit bounds each client's request rate. Requests above it get 429.
type Limit struct {
	Requests int
	Per      time.Duration
	Burst    int // requests that may come at once; 0 means Requests
}

// Actions say how a request is answered. A zero field takes the site's value. At most one of Pool, Redirect, Answer
// and Files is set; a rule that sets one of them inherits none of the others.
type Actions struct {
	Pool     string
	Redirect *Redirect
	Answer   *Answer
	Files    *Files

	ReplacePrefix *Prefix  // in the path that the server gets; undone in its Location header
	Locations     []Prefix // more replacements in Location headers
	// The site's header edits come first, then the rule's. Setting Host changes the host that the server sees.
	RequestHeaders, ResponseHeaders []HeaderEdit
	ErrorPages                      []ErrorPage

	Timeout  time.Duration // the longest silence of a server, or of a client within a body
	Cache    *Cache
	Compress *bool // gzip text responses
}

// A Template is text with variables, such as {client_ip}. Two opening braces stand for one.
type Template string

// Variables are the names that a Template may use. uri is the path and query as they came, path and query are its
// parts, host has no port, and http_host is the Host header as it came. query_suffix is the query with its ?, if there is one.
// {header.NAME} is a request header.
var Variables = []string{
	"client_ip", "client_port", "forwarded_for", "host", "http_host", "local_ip", "local_port",
	"method", "path", "query", "query_suffix", "request_id", "scheme", "uri",
}

// A Redirect sends the client to another URL.
type Redirect struct {
	To     Template // the whole Location
	Status int      // 301, 302, 303, 307 or 308
}

// An Answer is a fixed response, with a text or the content of a file.
type Answer struct {
	Status      int
	Text, File  string
	ContentType string // empty means by the file's extension, or text/plain
}

// Files serves a local folder.
type Files struct {
	Root     string
	Index    []string // file names to try for a folder; none means index.html
	Fallback string   // path below Root that is served in place of a missing file; empty means 404
	// DefaultType is the media type of a file whose extension is unknown. Empty means application/octet-stream.
	DefaultType string
}

var defaultIndex = []string{"index.html"}

// IndexNames returns Index, or its default.
func (f *Files) IndexNames() []string {
	if len(f.Index) == 0 {
		return defaultIndex
	}
	return f.Index
}

// A Prefix replaces the beginning of a path or URL.
type Prefix struct {
	From, To string
	OneWay   bool // for ReplacePrefix: the Location header stays as it is
}

// A HeaderEdit sets, adds or removes a header.
type HeaderEdit struct {
	Op    HeaderOp
	Name  string
	Value Template
	// OnSuccess limits an edit of a response to the statuses below 400.
	OnSuccess bool
}

// A HeaderOp says what a HeaderEdit does.
type HeaderOp string

// The edits.
const (
	Set    HeaderOp = "set"
	Add    HeaderOp = "add"
	Remove HeaderOp = "remove"
)

// An ErrorPage replaces the body of the proxy's own error responses.
type ErrorPage struct {
	Statuses  []int
	File      string
	Intercept bool // also of the servers' responses
}

// Cache keeps responses in memory.
type Cache struct {
	Off bool          // overrides the site's cache
	TTL time.Duration // for responses that state no lifetime; 0 means that those are not stored
}

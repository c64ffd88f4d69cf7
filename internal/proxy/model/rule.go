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
	Name       string         // of the header or cookie; for Value, the template
	Patterns   []string       // globs in which * also matches a slash; none means "is present", or for Value "is not empty"
	Networks   []netip.Prefix // for Source, instead of Patterns
	IgnoreCase bool
	Not        bool
	// Regex makes Patterns regular expressions (RE2), for Path and Value. The groups of a rule's
	// last such condition that has groups, and no Not, are the variables {1} to {9}.
	Regex bool
}

// Keyword returns the keyword of the condition's block.
func (c Condition) Keyword() string {
	if c.Regex {
		return string(c.On) + "_regex"
	}
	return string(c.On)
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
	Value  Property = "when"   // the text of a template
	Label  Property = "label"  // that a Target has given the request; rules with this condition are tried first
)

// Guards refuse requests.
type Guards struct {
	Allow   []netip.Prefix // if not empty, other clients get 403
	Deny    []netip.Prefix // these clients get 403
	Limit   *Limit
	MaxBody int64 // bytes; larger requests get 413. 0 means no limit of its own

	BasicAuth   *BasicAuth
	AuthRequest *AuthRequest
	// Exclusive keeps a rule's guards away from the requests that an earlier rule matches, as in nginx's locations.
	Exclusive bool
}

// A Limit bounds each client's request rate. Requests above it get 429.
type Limit struct {
	Requests int
	Per      time.Duration
	Burst    int    // requests that may come at once; 0 means Requests
	Queue    int    // further requests that wait for their turn
	Once     bool   // it skips a request that a limit has counted before a reroute
	Zone     string // limits with the same zone and rate count together; empty for none
}

// Actions say how a request is answered. A zero field takes the site's value. At most one of Pool, Redirect, Answer,
// Files and Reroute is set; a rule that sets one of them inherits none of the others.
type Actions struct {
	Pool     string
	Redirect *Redirect
	Answer   *Answer
	Files    *Files
	Reroute  *Target

	TryFiles *TryFiles // runs before the above; a rule that sets one of them does not inherit it
	FastCGI  *FastCGI  // for a Pool that speaks FastCGI; nil means the defaults
	// Rewrite is the path and query that the server, TryFiles or Files gets. The rules are not looked up again.
	Rewrite          Template
	RewriteForServer bool // only an HTTP server gets the Rewrite, and no variable changes
	// AccelRedirect keeps a server's AccelHeaders from the client, and acts on all but those in AccelIgnore.
	AccelRedirect *bool
	AccelIgnore   []string

	ReplacePrefix *Prefix  // in the path that the server gets; undone in its Location header
	Locations     []Prefix // more replacements in Location headers
	// The site's header edits come first, then the rule's. Setting Host changes the host that the server sees.
	RequestHeaders, ResponseHeaders []HeaderEdit
	ErrorPages                      []ErrorPage

	Timeout  time.Duration // the longest silence of a server, or of a client within a body
	Transfer Transfer
	Cache    *Cache
	Compress *bool  // gzip text responses
	Charset  string // is added to the type of a text that names none
}

// Answers reports whether the actions say who answers a request.
func (a *Actions) Answers() bool {
	return a.Pool != "" || a.Redirect != nil || a.Answer != nil || a.Files != nil || a.Reroute != nil
}

// Pages returns the files of the answer and the error pages. Some names may be empty.
func (a *Actions) Pages() (files []string) {
	if a.Answer != nil {
		files = append(files, a.Answer.File)
	}

	for i := range a.ErrorPages {
		files = append(files, a.ErrorPages[i].File)
	}

	return files
}

// A Template is text with variables, such as {client_ip}. Two opening braces stand for one.
type Template string

// Variables are the names that a Template may use. uri is the path and query as they came, or as a
// Rewrite, Target or TryFiles has set them; original_uri never changes. path and query are the
// parts of uri, and clean_path is the path as rules see it. query_suffix is the query with its ?,
// if there is one. host has no port, and http_host is the Host header as it came. user is the name
// in a Basic Authorization header. The last four describe the script of a FastCGI request.
//
// There are also {header.NAME}, {cookie.NAME}, {query.NAME}, {map.NAME}, {auth.NAME},
// {response.NAME}, {upstream.NAME}, {previous.NAME} and {1} to {9}. Package route says how values are escaped.
var Variables = []string{
	"clean_path", "client_ip", "client_port", "forwarded_for", "host", "http_host", "label", "local_ip", "local_port",
	"method", "original_uri", "path", "protocol", "query", "query_suffix", "request_id", "scheme", "sni", "uri", "user",
	"cache_status", "server",
	"document_root", "real_root", "script_name", "path_info",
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
	Expand      bool   // Text is a Template
	Close       bool   // the client gets no response at all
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

// An ErrorPage replaces the proxy's own error responses. It has one of File, Reroute and Redirect.
type ErrorPage struct {
	Statuses  []int
	Intercept bool // also the servers' responses
	// Always keeps such a response from the client even if the page can't be sent, as after another error page.
	Always bool

	File string
	Raw  bool // File is a whole HTTP response with its own status, as in HAProxy's errorfile
	// Reroute lets the site's rules answer, once for a request. With a URI, the method becomes GET, unless it is HEAD.
	Reroute  *Target
	Redirect Template

	// Status replaces the error's. 0 keeps that, or for Redirect means 302. StatusOfTarget takes
	// the one that Reroute leads to.
	Status int
}

// StatusOfTarget is a value of ErrorPage.Status.
const StatusOfTarget = -1

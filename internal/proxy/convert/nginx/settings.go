package nginx

import (
	"errors"
	"fmt"
	"maps"
	"mime"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// settings are what a block says or inherits.
type settings struct {
	// lists has the directives of which a block may have several. A block that has one inherits none of that kind.
	lists map[string][]*directive
	one   map[string]*directive // the directives that count only where a request needs them
	vars  map[string]string     // templates of the variables with a known value

	closed       bool            // a refused line may be a guard
	guards       map[string]bool // refused guards that an inner block can switch off
	maxBody      int64
	limitStatus  string
	realIP       realIP
	gzip         bool
	intercept    bool
	expires      string // the value of Cache-Control
	defaultType  string
	internal     *directive
	root         *directive // root or alias
	certificates []string
	keys         []string
}

func defaults() settings {
	return settings{
		lists: map[string][]*directive{}, one: map[string]*directive{}, vars: map[string]string{}, guards: map[string]bool{},
		maxBody: 1 << 20, limitStatus: "503",
	}
}

// listOf names the list that a directive belongs to.
var listOf = map[string]string{
	"allow": "access", "deny": "access", "limit_req": "limit_req", "proxy_set_header": "proxy_set_header", "grpc_set_header": "grpc_set_header",
	"add_header": "add_header", "proxy_hide_header": "proxy_hide_header", "proxy_redirect": "proxy_redirect", "index": "index",
	"error_page": "error_page",
}

// settings applies the directives of a block to a copy of its parent's settings.
func (im *importer) settings(parent settings, list []*directive) settings {
	s := parent
	s.lists, s.one, s.vars, s.guards = maps.Clone(s.lists), maps.Clone(s.one), maps.Clone(s.vars), maps.Clone(s.guards)
	s.certificates, s.keys, s.realIP.from = nil, nil, nil
	own := map[string][]*directive{}
	for _, d := range list {
		if kind := listOf[d.name]; kind != "" {
			own[kind] = append(own[kind], d)
			d.Ignore("it applies to no request")
		} else if d.valid && deferred.MatchString(d.name) {
			s.one[d.name] = d
			d.Ignore("it applies to no request")
		} else if reason := ignored(d.name); reason != "" {
			d.Ignore(reason)
		} else if err := im.set(&s, d); err == nil {
			d.Translate()
		} else if isHarmless(d.name) {
			d.Refuse("%v", err)
		} else {
			d.Close("%v", err)
			s.closed = true
		}
	}
	maps.Copy(s.lists, own)
	if s.certificates == nil {
		s.certificates = parent.certificates
	}
	if s.realIP.from == nil {
		s.realIP.from = parent.realIP.from
	}
	if s.keys == nil {
		s.keys = parent.keys
	}
	return s
}

var deferred = lazy.Compile(`^(client_body_timeout|send_timeout|proxy_http_version|(proxy|grpc|fastcgi)_((connect|read|send)_timeout|` +
	`next_upstream.*|(request_)?buffering|ssl_(verify|server_name|name|trusted_certificate)))$`)

// use returns the directive of this name that is in force, or nil. It counts as translated.
func (s *settings) use(name string) *directive {
	d := s.one[name]
	if d != nil {
		d.Translate()
	}
	return d
}

func (s *settings) on(name string) bool { return s.use(name).arg(0) == "on" }

var errUnknown = errors.New("the proxy has nothing like it")

// set applies one directive.
func (im *importer) set(s *settings, d *directive) (err error) {
	value := d.arg(0)
	switch d.name {
	case "auth_basic", "auth_request", "ssl_verify_client", "limit_conn":
		if s.guards[d.name] = value != "off" || d.name == "limit_conn"; s.guards[d.name] {
			d.Close("Drover lacks this guard")
		}
	case "client_max_body_size":
		s.maxBody, err = size(value)
	case "limit_req_status":
		s.limitStatus = value
	case "keepalive_timeout":
		im.Config.IdleTimeout, err = positive(value, im.Config.IdleTimeout)
	case "client_header_timeout":
		im.Config.HeaderTimeout, err = positive(value, im.Config.HeaderTimeout)
	case "large_client_header_buffers":
		count, _ := number(value, 1, 1000)
		each, _ := size(d.arg(1))
		im.AllowHeader(int64(count) * min(each, 1<<20))
	case "gzip":
		s.gzip = value == "on"
	case "proxy_intercept_errors":
		s.intercept = value == "on"
	case "default_type":
		if kind, _, err := mime.ParseMediaType(value); err != nil || !strings.Contains(kind, "/") {
			d.Note("this is no media type, so Drover sends its own default")
			value = ""
		}
		s.defaultType = value
	case "expires":
		s.setExpires(d)
	case "root", "alias":
		s.root = d
	case "ssl_certificate":
		s.certificates = append(s.certificates, im.path(value))
	case "ssl_certificate_key":
		s.keys = append(s.keys, im.path(value))
	case "ssl_protocols":
		if !slices.Contains(d.args, "tlsv1.2") {
			return errors.New("the proxy always accepts TLS 1.2")
		}
		d.Note(ownTLS)
	case "set":
		if strings.Contains(d.arg(1), "$") || isBuiltIn(value) {
			return errors.New("only a variable of your own with a fixed text can be translated")
		}
		s.vars[variableName(value)] = string(route.QuoteTemplate(d.arg(1)))
	case "set_real_ip_from":
		network, ok := convert.Network(value)
		if !ok {
			return fmt.Errorf("%q: expected a network", value)
		}
		s.realIP.from = append(s.realIP.from, d)
		im.trust(d, network)
	case "real_ip_recursive":
		s.realIP.recursive = value == "on"
	case "real_ip_header":
		if s.realIP.forwardedFor = strings.EqualFold(value, "X-Forwarded-For"); !s.realIP.forwardedFor {
			return errors.New("the proxy reads the client's address only from X-Forwarded-For")
		}
	case "proxy_cache", "autoindex", "underscores_in_headers":
		if value != "off" {
			return errUnknown
		}
	default:
		return errUnknown
	}
	return err
}

// positive parses a time, and returns otherwise for zero.
func positive(text string, otherwise time.Duration) (time.Duration, error) {
	t, err := duration(text)
	if t == 0 {
		t = otherwise
	}
	return t, err
}

func (s *settings) setExpires(d *directive) {
	switch value := d.arg(0); {
	case value == "off":
		s.expires = ""
	case value == "epoch" || strings.HasPrefix(value, "-"):
		s.expires = "no-cache"
	case value == "max":
		s.expires = "max-age=315360000"
	default:
		t, err := duration(value)
		if err != nil {
			d.Refuse("%v", err)
			return
		}
		s.expires = fmt.Sprint("max-age=", int64(t.Seconds()))
	}
	d.Note("Drover sends Cache-Control alone, which overrides Expires")
}

func (im *importer) path(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(im.folder, name)
}

// isClosed reports whether a guard that Drover lacks may apply.
func (s *settings) isClosed() bool {
	return s.closed || slices.Contains(slices.Collect(maps.Values(s.guards)), true)
}

// closesScript reports whether such a guard may apply even before a return or a redirect.
func (s *settings) closesScript() bool { return s.closed || s.guards["ssl_verify_client"] }

// responseActions adds what applies to every response of a block.
func (s *settings) responseActions(a *model.Actions) {
	if s.gzip {
		a.Compress = new(true)
	}
	if s.expires != "" {
		a.ResponseHeaders = append(a.ResponseHeaders, model.HeaderEdit{Op: model.Set, Name: "Cache-Control", Value: model.Template(s.expires), OnSuccess: true})
	}
	for _, d := range s.lists["add_header"] {
		e, err := s.edit(d, model.Add)
		switch {
		case err != nil:
			d.Refuse("%v", err)
		case framing(e.Name):
			d.Note("Drover says itself where a message ends")
		case a.Answer != nil && strings.EqualFold(e.Name, "Content-Type") && !strings.Contains(d.arg(1), "$"):
			a.Answer.ContentType = d.arg(1)
		case e.Value != "":
			e.OnSuccess = d.arg(2) != "always"
			a.ResponseHeaders = append(a.ResponseHeaders, e)
		}
		d.Translate()
	}
}

package nginx

import (
	"cmp"
	"errors"
	"maps"
	"mime"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

// settings are what a block says or inherits.
type settings struct {
	// lists and one have the directives that count only where a request needs them. A block that has a list's directive
	// inherits none of that kind.
	lists map[string][]*directive
	one   map[string]*directive

	closed       bool            // a refused line may be a guard
	guards       map[string]bool // refused guards that an inner block can switch off
	inLocation   bool
	maxBody      int64
	perClient    clientLimit
	closesClient bool // keepalive_timeout is 0
	realIP       realIP
	defaultType  string
	internal     *directive
	root         *directive // root or alias
	rootOf       *location  // that has it, if one does
	certificates []string
	keys         []string
}

func defaults() settings {
	return settings{
		lists:   map[string][]*directive{},
		one:     map[string]*directive{},
		guards:  map[string]bool{},
		maxBody: 1 << 20,
	}
}

var (
	inList = lazy.Compile(`^(allow|deny|limit_req|add_header|index|error_page|types|auth_request_set|proxy_redirect|fastcgi_param|` +
		`(proxy|grpc|fastcgi)_((set|hide|pass)_header|ignore_headers|cache_(valid|bypass|use_stale)|no_cache))$`)
	inOne = lazy.Compile(`^(client_body_timeout|send_timeout|limit_req_status|auth_(basic|basic_user_file|request)|satisfy|gzip.*|charset|expires|` +
		`autoindex|etag|disable_symlinks|underscores_in_headers|ignore_invalid_headers|proxy_(http_version|pass_request_body)|` +
		`fastcgi_(index|split_path_info|keep_conn)|(proxy|grpc|fastcgi)_((connect|read|send)_timeout|next_upstream.*|(request_)?buffering|` +
		`intercept_errors|cache.*|ssl_(verify|server_name|name|trusted_certificate)))$`)
)

// settings applies the directives of a block to a copy of its parent's settings.
func (im *importer) settings(parent settings, list []*directive) settings {
	s := parent
	s.lists = maps.Clone(s.lists)
	s.one = maps.Clone(s.one)
	s.guards = maps.Clone(s.guards)
	s.certificates = nil
	s.keys = nil
	s.realIP.from = nil
	s.perClient = clientLimit{}

	own := map[string][]*directive{}
	for _, d := range list {
		diff, differs := differences[d.name]
		switch {
		case !d.valid:
			d.Close("%v", errUnknown)
			s.closed = true
		case reasons()[d.name] != "":
			d.Ignore(reasons()[d.name])
		case d.name == "merge_slashes" && d.arg(0) == "off": // a guard may depend on it
			d.Close("%s", diff.remark)
			s.closed = true
		case differs:
			diff.report(d)
		case inList.MatchString(d.name):
			kind := strings.Replace(d.name, "deny", "allow", 1)
			own[kind] = append(own[kind], d)
			d.walk(func(d *directive) { d.Ignore(unneeded) })
		case inOne.MatchString(d.name):
			s.one[d.name] = d
			d.Ignore(unneeded)
		default:
			if err := im.set(&s, d); err != nil {
				d.Close("%v", err)
				s.closed = true
			}
			d.Translate()
		}
	}

	maps.Copy(s.lists, own)
	s.perClient = cmp.Or(s.perClient, parent.perClient)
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

const unneeded = "it applies to no request"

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
	case "ssl_verify_client", "limit_conn":
		im.otherGuard(s, d)
	case "client_max_body_size":
		s.maxBody, err = size(value)
	case "keepalive_timeout":
		im.Config.IdleTimeout = cmp.Or(im.longest(d), im.Config.IdleTimeout)
		s.closesClient = d.time() == 0
	case "client_header_timeout":
		im.Config.HeaderTimeout = cmp.Or(im.longest(d), im.Config.HeaderTimeout)
	case "large_client_header_buffers":
		count, _ := number(value, 1, 1000)
		each, _ := size(d.arg(1))
		im.AllowHeader(int64(count) * min(each, 1<<20))
	case "default_type":
		s.defaultType = value
		if !isMediaType(value) {
			d.Note("this is no media type, so Drover sends its own default")
			s.defaultType = ""
		}
	case "proxy_pass_request_headers":
		if value != "on" {
			err = errors.New("the proxy passes a client's headers on")
		}
	case "internal":
		s.internal = d
	case "root", "alias":
		s.root = d
	case "ssl_certificate":
		s.certificates = append(s.certificates, im.path(value))
	case "ssl_certificate_key":
		s.keys = append(s.keys, im.path(value))
	case "ssl_protocols":
		if !slices.Contains(d.args, "tlsv1.2") {
			return errors.New("the proxy always accepts TLS 1.2")
		} else if len(d.args) != 2 || !slices.Contains(d.args, "tlsv1.3") {
			d.Note(ownTLS)
		}
	case "set_real_ip_from", "real_ip_recursive", "real_ip_header":
		err = im.setRealIP(&s.realIP, d)
	default:
		err = errUnknown
	}

	return err
}

// longest returns the longest time that a directive has had so far. Drover has one such timeout for all sites.
func (im *importer) longest(d *directive) time.Duration {
	im.timeouts[d.name] = max(im.timeouts[d.name], d.time())
	return im.timeouts[d.name]
}

func isMediaType(text string) bool {
	kind, _, err := mime.ParseMediaType(text)
	return err == nil && strings.Contains(kind, "/") && !strings.Contains(text, "$")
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

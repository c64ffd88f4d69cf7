package site

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// maxStatements is the limit for the lines of a site's file.
const maxStatements = 1000

// Read parses a site's file. Relative paths in it start at its folder. The error has a line for each mistake.
func Read(file string) (Site, error) {
	statements, findings, err := syntax.Read(file, syntax.Options{MaxStatements: maxStatements})
	if err != nil {
		return Site{}, err
	}
	var s Site
	var mistakes []error
	for _, f := range syntax.Shown(append(findings, keywords.Read(&s, statements)...)) {
		// A line that may be misread must not set up machines. A path may have a curly apostrophe or a long dash.
		if meant := f.Advice && !f.Misread && (f.Keyword == "folder" || f.Keyword == "package"); f.Severity != syntax.Note && !meant {
			f.Severity, f.Advice = syntax.Error, false
			mistakes = append(mistakes, errors.New(f.String()))
		}
	}
	if len(mistakes) > 0 {
		return Site{}, errors.Join(mistakes...)
	}
	folder, err := filepath.Abs(filepath.Dir(file))
	if err != nil {
		return Site{}, err
	}
	s.Complete(folder)
	if err := s.Validate(); err != nil {
		return Site{}, fmt.Errorf("%s: %w", file, err)
	}
	return s, nil
}

// Complete fills in the defaults, and makes paths on the administrator's machine absolute.
func (s *Site) Complete(folder string) {
	absolute := func(path string) string {
		if filepath.IsAbs(path) {
			return filepath.Clean(path)
		}
		return filepath.Join(folder, path)
	}
	if s.App == Folder && s.Folder != "" {
		s.Folder = absolute(s.Folder)
	} else if s.Folder != "" {
		s.Folder = filepath.Clean(s.Folder)
	}
	for i, p := range s.Packages {
		s.Packages[i] = absolute(p)
	}
	if s.VIP.Is4() { // sites on one segment differ in this byte
		s.RouterID = cmp.Or(s.RouterID, int(s.VIP.As4()[3]), 51)
	}
	s.WebServer = cmp.Or(s.WebServer, Apache)
	if s.App == None && len(s.Ports) == 0 {
		s.Ports = []uint16{80}
	}
	for i, m := range s.Machines {
		switch {
		case len(m.Roles) > 0:
		case s.App == None:
			s.Machines[i].Roles = []Role{Web}
		default:
			s.Machines[i].Roles = []Role{Web, Database}
		}
	}
}

// value returns a row for a keyword with one value.
func value[V any](name, values, help string, parse func(string) (V, error), at func(*Site) *V) keyword.Row[Site] {
	return keyword.Of(name, values, help, func(l *keyword.Line) (v V, err error) {
		text, err := l.Text()
		if err != nil {
			return v, err
		}
		return parse(text)
	}, at)
}

// list returns a row for a keyword whose values and lines add up.
func list[V any](name, values, help string, parse func(string) (V, error), at func(*Site) *[]V) keyword.Row[Site] {
	return keyword.Row[Site]{Name: name, Values: values, Help: help, Repeats: true, Read: func(s *Site, l *keyword.Line) error {
		texts, err := l.Texts()
		for _, text := range texts {
			v, err := parse(text)
			if err != nil {
				return err
			}
			*at(s) = append(*at(s), v)
		}
		return err
	}}
}

func readDatabaseClients(s *Site, l *keyword.Line) error {
	networks, err := l.Statement().Networks()
	for _, p := range networks {
		if !p.Addr().Is4() {
			return fmt.Errorf("expected IPv4, as the VIPs have, not %v", p.Addr())
		}
	}
	s.DatabaseClients = append(s.DatabaseClients, networks...)
	return err
}

var keywords = keyword.Table[Site]{
	value("vip", "ADDRESS", "the address for visitors", ParseAddress, func(s *Site) *netip.Addr { return &s.VIP }),
	value("writer_vip", "ADDRESS", "leads to the primary database", ParseAddress, func(s *Site) *netip.Addr { return &s.WriterVIP }),
	value("reader_vip", "ADDRESS", "leads to the replicas", ParseAddress, func(s *Site) *netip.Addr { return &s.ReaderVIP }),
	keyword.Number("router_id", "NUMBER", "VRRP's virtual_router_id", 1, 255, func(s *Site) *int { return &s.RouterID }),
	value("other_ports", "closed|open", "whether visitors reach more than the published ports", parseClosed, func(s *Site) *bool { return &s.Closed }),
	{Name: "database_clients", Values: "NETWORK...", Help: "who else may use the database's VIPs", Repeats: true, Read: readDatabaseClients},
	value("app", "NAME", "what the site serves", OneOf(WordPress, Shop, Folder, Existing, None), func(s *Site) *App { return &s.App }),
	value("folder", "PATH", "the app's files", ParsePath, func(s *Site) *string { return &s.Folder }),
	value("from", "ADDRESS", "the machine that runs the existing app", ParseAddress, func(s *Site) *netip.Addr { return &s.From }),
	value("domain", "NAME", "the site's name in DNS", ParseDomain, func(s *Site) *string { return &s.Domain }),
	value("web_server", "NAME", "apache or nginx", OneOf(Apache, Nginx), func(s *Site) *string { return &s.WebServer }),
	value("https", "KIND", "where certificates come from", ParseHTTPS, func(s *Site) *string { return &s.HTTPS }),
	value("email", "ADDRESS", "the contact for the ACME authority", ParseEmail, func(s *Site) *string { return &s.Email }),
	keyword.Of("persistence", "TIME", "how long a visitor stays on one server", parsePersistence, func(s *Site) *time.Duration { return &s.Persistence }),
	{Name: "backups", Values: "REPOSITORY [ENDPOINT]", Help: "where the backups go", Read: func(s *Site, l *keyword.Line) error {
		return s.SetBackups(l.Statement().Values())
	}},
	value("append_only", "DAYS|off", "keeps the servers from erasing their backups", parseAppendOnly, func(s *Site) **int { return &s.AppendOnly }),
	list("server", "ADDRESS...", "real servers that deploy leaves alone", ParseAddress, func(s *Site) *[]netip.Addr { return &s.Servers }),
	list("port", "PORT...", "the TCP ports to balance", ParsePort, func(s *Site) *[]uint16 { return &s.Ports }),
	list("package", "FILE...", "Drover's .deb", ParsePath, func(s *Site) *[]string { return &s.Packages }),
	list("keep", "PATH...", "files that deploy leaves alone", parseAbsolute, func(s *Site) *[]string { return &s.Keep }),
	{Name: "machine", Values: machineSyntax, Help: "a machine of the site", Repeats: true, Read: readMachine},
}

// SetBackups stores a repository, which the service's URL follows if it is in S3.
func (s *Site) SetBackups(words []string) (err error) {
	switch s3 := len(words) > 0 && strings.HasPrefix(words[0], "s3://"); {
	case s3 && len(words) == 2:
		if s.S3Endpoint, err = parseURL(words[1]); err != nil {
			return err
		}
	case s3 || len(words) != 1:
		return errors.New("expected /FOLDER, ssh://USER@HOST/FOLDER, or s3://BUCKET/PREFIX https://ENDPOINT")
	}
	if s.Backups, err = parseRepository(words[0]); err != nil && withPassword.MatchString(words[0]) {
		return errors.New("the site's file must not hold a password")
	}
	return err
}

// withPassword matches a URL with a password, even if that has characters that a URL can't have.
var withPassword = lazy.Compile(`://[^/:]*:.*@`)

const machineSyntax = "ADDRESS [name NAME] [roles ROLE,...] [ssh DESTINATION]"

func readMachine(s *Site, l *keyword.Line) (err error) {
	var words []string
	for _, word := range l.Statement().Values() {
		if last := len(words) - 1; last >= 0 && strings.HasSuffix(words[last], ",") { // roles web, database
			words[last] += word
		} else {
			words = append(words, word)
		}
	}
	if len(words)%2 == 0 || l.Statement().HasBlock {
		return errors.New("expected " + machineSyntax)
	}
	var m Machine
	m.Address, err = ParseAddress(words[0])
	for pair := range slices.Chunk(words[1:], 2) {
		switch {
		case err != nil:
		case pair[0] == "name" && m.Name == "":
			m.Name, err = ParseName(pair[1])
		case pair[0] == "ssh" && m.SSH == "":
			m.SSH, err = ParseDestination(pair[1])
		case pair[0] == "roles" && m.Roles == nil:
			m.Roles, err = parseRoles(pair[1])
		default:
			err = fmt.Errorf("expected name, roles or ssh, each once, not %q", pair[0])
		}
	}
	s.Machines = append(s.Machines, m)
	return err
}

func parseRoles(text string) (roles []Role, err error) {
	for word := range strings.SplitSeq(text, ",") {
		role, err := OneOf(Director, Web, Database, Backup, Witness)(word)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(roles, role) {
			roles = append(roles, role)
		}
	}
	return roles, nil
}

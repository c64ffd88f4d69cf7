package site

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
)

// value returns a row for a keyword with one value.
func value[T, V any](name, values, help string, parse func(string) (V, error), at func(*T) *V) keyword.Row[T] {
	return keyword.Of(name, values, help, func(l *keyword.Line) (v V, err error) {
		text, err := l.Text()
		if err != nil {
			return v, err
		}
		return parse(text)
	}, at)
}

// list returns a row for a keyword whose values and lines add up.
func list[T, V any](name, values, help string, parse func(string) (V, error), at func(*T) *[]V) keyword.Row[T] {
	return keyword.Row[T]{Name: name, Values: values, Help: help, Repeats: true, Read: func(s *T, l *keyword.Line) error {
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

var keywords = slices.Concat(mainKeywords, hostingKeywords(func(s *Site) *Hosting { return &s.Hosting }), alertKeywords,
	keyword.Table[Site]{backupKeyword, extraKeyword})

var mainKeywords = keyword.Table[Site]{
	value("vip", "ADDRESS", "the address for visitors", ParseAddress, func(s *Site) *netip.Addr { return &s.VIP }),
	value("vip6", "ADDRESS", "an IPv6 address for visitors too. Each director and web server needs a fixed address in its subnet", parseAddress6, func(s *Site) *netip.Addr {
		return &s.VIP6
	}),
	value("writer_vip", "ADDRESS", "the address that leads to the primary database", ParseAddress, func(s *Site) *netip.Addr {
		return &s.WriterVIP
	}),
	value("reader_vip", "ADDRESS", "the address that leads to the database's replicas", ParseAddress, func(s *Site) *netip.Addr {
		return &s.ReaderVIP
	}),
	keyword.Number("router_id", "NUMBER",
		"VRRP's virtual_router_id, which must be unique on the segment; default: the last byte of vip",
		1, 255, func(s *Site) *int {
			return &s.RouterID
		}),
	value("other_ports", "closed|open", "with closed, visitors reach only the site's own ports on the VIPs. With open, they also reach "+
		"the database and every program on the active director; default: open", parseClosed, func(s *Site) *bool {
		return &s.Closed
	}),
	{
		Name:    "database_clients",
		Values:  "NETWORK...",
		Help:    "with other_ports closed: the networks that may use the database's VIPs, besides the site's machines",
		Repeats: true,
		Read:    readDatabaseClients,
	},
	value("app", "wordpress|shop|folder|existing|none", "what the site serves", OneOf(WordPress, Shop, Folder, Existing, None), func(s *Site) *App {
		return &s.App
	}),
	value("folder", "PATH",
		"with app folder: the app's files on your computer. With app existing: their path on the machine that runs the app",
		ParsePath, func(s *Site) *string { return &s.Folder }),
	value("from", "ADDRESS", "the machine that runs the existing app", ParseAddress, func(s *Site) *netip.Addr {
		return &s.From
	}),
	value("domain", "NAME", "the site's name in DNS", ParseDomain, func(s *Site) *string { return &s.Domain }),
	value("web_server", "apache|nginx|drover",
		"with drover, Drover's proxy serves the files and calls PHP-FPM. Only Apache reads .htaccess; default: apache",
		ParseWebServer, func(s *Site) *string {
			return &s.WebServer
		}),
	value("https", "acme|self-signed",
		"serve HTTPS, with certificates from an ACME authority or with a self-signed certificate; default: only HTTP",
		ParseHTTPS, func(s *Site) *string {
			return &s.HTTPS
		}),
	value("email", "ADDRESS", "the contact for the ACME authority", ParseEmail, func(s *Site) *string {
		return &s.Email
	}),
	value("acme_directory", "URL", "another ACME authority than Let's Encrypt; the machines must trust its certificates", parseDirectory, func(s *Site) *string {
		return &s.ACMEDirectory
	}),
	keyword.Of("persistence", "TIME", "how long a visitor stays on one server", parsePersistence, func(s *Site) *time.Duration {
		return &s.Persistence
	}),
	{Name: "backups", Values: "REPOSITORY [ENDPOINT]", Help: "where the backups go, if no machine has the role backup: /FOLDER, " +
		"ssh://USER@HOST/FOLDER, or s3://BUCKET/PREFIX https://ENDPOINT", Read: func(s *Site, l *keyword.Line) error {
		return s.SetBackups(l.Statement().Values())
	}},
	value("append_only", "DAYS|off",
		"keeps the servers from erasing their backups of this period, such as 30d. It needs a machine with the role backup",
		parseAppendOnly, func(s *Site) **int {
			return &s.AppendOnly
		}),
	list("server", "ADDRESS...", "with app none: real servers that deploy never logs in to", ParseAddress, func(s *Site) *[]netip.Addr {
		return &s.Servers
	}),
	list("port", "PORT...", "with app none: the TCP ports to balance; default: 80", ParsePort, func(s *Site) *[]uint16 { return &s.Ports }),
	list("package", "FILE...",
		"a .deb of Drover to install in place of the program that you run, one for each architecture",
		ParsePath, func(s *Site) *[]string { return &s.Packages }),
	list("keep", "PATH...",
		"files on the machines that deploy leaves alone, because you edit them by hand",
		parseAbsolute, func(s *Site) *[]string {
			return &s.Keep
		}),
	{
		Name:   "machine",
		Values: machineSyntax,
		Help: "a machine of the site. The roles are director, web, database, backup and witness. They default to " +
			"web,database, and with app none to web. The name defaults to the host name",
		Repeats: true,
		Read:    readMachine,
	},
	list("install", "PACKAGE...", "Debian's packages for each web server. They stay when you delete the line", parsePackage, func(s *Site) *[]string {
		return &s.Install
	}),
	freeText(keyword.Row[Site]{
		Name:    "php",
		Values:  "NAME VALUE",
		Help:    "a PHP setting that overrides php.ini and drover.ini, also for PHP on the command line",
		Repeats: true,
		Read:    readPHP,
	}),
}

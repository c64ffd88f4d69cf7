package site

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

var plainValue = lazy.Compile(`^[\w./:@,+-]+$`)

func quote(value string) string {
	if plainValue.MatchString(value) {
		return value
	}
	return `"` + value + `"`
}

// Create writes the site to a new file. It leaves no file behind that Read would refuse, or would read as another site.
func (s Site) Create(name string) error {
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}

	_, err = file.WriteString(s.Text())
	err = errors.Join(err, file.Close())
	if err == nil {
		if read, readErr := Read(name); readErr != nil || read.Text() != s.Text() {
			paths := slices.DeleteFunc(append([]string{s.Folder}, s.Packages...), func(p string) bool {
				return p == "" || plainValue.MatchString(p)
			})
			err = errors.Join(fmt.Errorf("%s can't hold the path %s:\nrename that, or name a link to it", name, strings.Join(paths, " or ")), readErr)
		}
	}

	if err != nil {
		return errors.Join(err, os.Remove(name))
	}

	return nil
}

// Text returns the site as a commented file.
func (s Site) Text() string {
	var b strings.Builder
	b.WriteString("# The site, for \"drover deploy apply\". This file holds no secret.\n# All keywords: docs/reference/site-keywords.md\n\n")

	line := func(keyword, value, comment string) {
		text := keyword + " " + quote(value)
		if comment != "" {
			text = fmt.Sprintf("%-28s # %s", text, comment)
		}
		b.WriteString(text + "\n")
	}

	optional := func(keyword, value, example, comment string) {
		if value == "" {
			keyword = "# " + keyword
			value = example
		}
		line(keyword, value, comment)
	}

	line("vip", s.VIP.String(), "visitors connect here")
	if s.WriterVIP.IsValid() {
		line("writer_vip", s.WriterVIP.String(), "leads to the primary database")
		line("reader_vip", s.ReaderVIP.String(), "leads to the replicas")
	}

	line("router_id", fmt.Sprint(s.RouterID), "for VRRP: unique on the segment")
	if s.Closed {
		line("other_ports", "closed", "visitors reach only the site's ports on the VIPs")
	}

	for _, network := range s.DatabaseClients {
		line("database_clients", network.String(), "")
	}

	if s.Closed && s.WriterVIP.IsValid() {
		line("# database_clients", "198.51.100.0/24", "may use the database's VIPs too")
	}

	if s.Alerts != "" {
		line("alerts", s.Alerts, "what mail and web hooks get: incidents or events")
	}

	b.WriteString("\n")
	line("app", string(s.App), "wordpress, shop, folder, existing or none")

	if s.From.IsValid() {
		line("from", s.From.String(), "its files and databases become the site's")
	}
	if s.Folder != "" {
		line("folder", s.Folder, "")
	}

	for _, port := range s.Ports {
		line("port", fmt.Sprint(port), "")
	}

	for _, server := range s.Servers {
		line("server", server.String(), "deploy never logs in here")
	}

	if s.App != None {
		line("web_server", s.WebServer, "apache, nginx or drover")
		optional("domain", s.Domain, "www.example.org", "point it to the VIP")
		optional("https", s.HTTPS, "acme", "acme or self-signed")

		if s.Email != "" {
			line("email", s.Email, "for the ACME authority")
		}

		if s.S3Endpoint != "" {
			fmt.Fprintf(&b, "backups %s %s\n", quote(s.Backups), s.S3Endpoint)
		} else {
			optional("backups", s.Backups, "/mnt/backups", "a repository in place of the role backup")
		}

		if s.Backups == "" {
			optional("append_only", s.AppendOnlyText(), "30d", "keeps the servers from erasing their backups")
		}
	}

	if s.Persistence > 0 {
		line("persistence", fmt.Sprint(int(s.Persistence.Seconds())), "seconds that a visitor stays on one server")
	}

	for _, file := range s.Packages {
		line("package", file, "")
	}

	for _, file := range s.Keep {
		line("keep", file, "")
	}

	b.WriteString(`
# Add, change or delete a line, and apply again. "machine ADDRESS" is enough.
# Roles: director, web, database, backup (stores the backups), witness.
`)

	for _, m := range s.Machines {
		b.WriteString(m.line() + "\n")
	}

	return b.String()
}

// AppendOnlyText returns AppendOnly as the file and "drover backup append-only" take it. It is empty without the line.
func (s Site) AppendOnlyText() string {
	switch {
	case s.AppendOnly == nil:
		return ""
	case *s.AppendOnly == 0:
		return "off"
	}

	return fmt.Sprint(*s.AppendOnly, "d")
}

func (m Machine) line() string {
	text := "machine " + m.Address.String()
	if m.Name != "" {
		text += " name " + m.Name
	}

	text += " roles " + m.RolesText()
	if m.SSH != "" {
		text += " ssh " + quote(m.SSH)
	}

	return text
}

// RolesText returns the roles as the file has them.
func (m Machine) RolesText() string { return join(m.Roles, ",") }

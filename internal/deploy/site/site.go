// Package site reads and writes site.conf, which describes a site for "drover deploy".
package site

import (
	"net/netip"
	"slices"
	"time"
)

// An App is what the site serves.
type App string

// The apps.
const (
	WordPress App = "wordpress"
	Shop      App = "shop"
	Folder    App = "folder"   // a folder on the administrator's machine
	Existing  App = "existing" // the files and databases of a LAMP server that runs already
	None      App = "none"     // only directors, in front of servers that the user has set up
)

// A Role is a job of a machine.
type Role string

// The roles.
const (
	Director Role = "director" // holds the VIPs, and runs the console
	Web      Role = "web"      // serves pages; with the app None it only gets the VIP
	Database Role = "database"
	Backup   Role = "backup"  // stores the backups, unless Site.Backups names another place
	Witness  Role = "witness" // only votes
)

// The web servers.
const (
	Apache = "apache"
	Nginx  = "nginx"
	Drover = "drover" // its proxy, with PHP-FPM
)

// A Site is the content of site.conf. It holds no secret until ReadSecrets is called, and its Record never does.
type Site struct {
	VIP       netip.Addr // for visitors
	WriterVIP netip.Addr // leads to the primary database; invalid if no machine has the role Database
	ReaderVIP netip.Addr // leads to the replicas
	VIP6      netip.Addr `json:",omitzero"` // for visitors with IPv6
	RouterID  int        // VRRP's virtual_router_id

	// Closed means that visitors reach only the published ports of the VIPs. The database's VIPs then answer only the
	// machines and DatabaseClients. The doctor reads it from the record, with the VIPs.
	Closed          bool           `json:",omitempty"`
	DatabaseClients []netip.Prefix `json:",omitempty"`

	App App
	// Folder is the absolute path of the app's files: on the administrator's machine for the app Folder, and on the
	// machine From for the app Existing.
	Folder    string
	From      netip.Addr // the machine that runs the app Existing
	Domain    string     // the site's name in DNS; empty if visitors use the VIP
	WebServer string     // Apache, Nginx or Drover
	// Persistence is how long a visitor stays on one server; 0 spreads every connection.
	Persistence time.Duration

	Hosting
	Extras  []Extra           `json:",omitempty"`
	Install []string          `json:",omitempty"` // Debian's packages for the web servers
	PHP     map[string]string `json:",omitempty"` // the lines of a php.ini

	Mail      *Mail     `json:",omitempty"`
	AlertMail []string  `json:",omitempty"`
	Webhooks  []Webhook `json:",omitempty"`
	Alerts    string    `json:",omitempty"` // the value of keepalived.conf's keyword alerts

	// HTTPS is empty for plain HTTP, "acme" for certificates from an ACME authority, or "self-signed".
	HTTPS         string
	Email         string // the contact for the ACME authority; may be empty
	ACMEDirectory string `json:",omitempty"` // empty means Let's Encrypt

	// Backups is a repository as drover.conf names it. If it is empty, the machine with the role Backup stores them.
	Backups    string
	S3Endpoint string // the URL of the service, if Backups is an s3:// repository
	// AppendOnly is the period in days of the repository on the machine with the role Backup. 0
	// ends append-only, and nil leaves the repository as it is. It is no part of the record, which
	// root on any machine can forge.
	AppendOnly *int `json:"-"`
	BackupPolicy

	Servers []netip.Addr // with the app None: real servers that deploy never logs in to
	Ports   []uint16     // with the app None: the TCP ports to balance

	Packages []string // .deb files of Drover on the administrator's machine, at most one for each architecture
	Keep     []string // paths of files that deploy leaves alone where they exist

	Machines []Machine

	// Serial is 0 in a file. It counts up in the records that the machines store, so that the newest is known.
	Serial int

	// Conditional has FILE:LINE of each line that begins with @ID.
	Conditional []string `json:"-"`
	File        File     `json:"-"` // zero unless Read has made the Site
}

// A Machine is one "machine" line.
type Machine struct {
	Address netip.Addr
	// Name has only letters, digits, "-" and "_", and is unique. A line may leave it out: the survey then fills in
	// the host name, before any plan is made.
	Name  string
	Roles []Role
	SSH   string // the destination for ssh; empty means Address
}

// Has reports whether the machine has the role.
func (m Machine) Has(role Role) bool { return slices.Contains(m.Roles, role) }

// Destination returns the machine's destination for ssh.
func (m Machine) Destination() string {
	if m.SSH != "" {
		return m.SSH
	}
	return m.Address.String()
}

// Label returns the machine's name, or its address as long as it has none.
func (m Machine) Label() string {
	if m.Name != "" {
		return m.Name
	}
	return m.Address.String()
}

// With returns the machines that have the role, in the order of the file.
func (s Site) With(role Role) []Machine {
	return slices.DeleteFunc(slices.Clone(s.Machines), func(m Machine) bool { return !m.Has(role) })
}

// At returns the machine with the address.
func (s Site) At(address netip.Addr) (Machine, bool) {
	for _, m := range s.Machines {
		if m.Address == address {
			return m, true
		}
	}
	return Machine{}, false
}

// VIPs returns the site's VIPs, that for visitors first.
func (s Site) VIPs() []netip.Addr {
	return slices.DeleteFunc([]netip.Addr{s.VIP, s.WriterVIP, s.ReaderVIP}, func(a netip.Addr) bool {
		return !a.IsValid()
	})
}

// Package survey collects facts about machines without changing them, and checks whether a site can run there.
package survey

import (
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/deploy/site"
)

// Facts are what a survey has found on one machine.
type Facts struct {
	Hostname string // up to the first dot
	System   string // ID in /etc/os-release, such as "debian"
	Release  string // VERSION_ID, such as "12"
	Kernel   string // as uname -r prints it
	Arch     string // as Go and Debian name it: "amd64", "arm64"
	Apt      bool   // it has apt and dpkg
	Systemd  bool   // systemd is the running init
	ID       string // /etc/machine-id
	HostKey  string // sshd's public Ed25519 key, as "ssh-ed25519 AAAA..."

	Interface  string       // has the address of the machine's line; empty if none has
	Prefix     netip.Prefix // that address, with its prefix length
	Addresses  []Address    // of all interfaces
	Addresses6 []Address    // the global ones that are not temporary
	MovedFrom  netip.Addr   // its address in the last complete run, if that was another
	Listeners  []Listener
	// Neighbors has the MAC address that answers for each address that the survey asked about. An address that no
	// machine on the segment answers for is absent.
	Neighbors map[netip.Addr]string
	MAC       string // of Interface
	// Blocked are the ports of other machines that give this one no answer.
	Blocked []netip.AddrPort

	FreeDisk       int64         // bytes, below /var
	Clock          time.Duration // how far the clock is ahead of the administrator's
	ClockGap       time.Duration // the uncertainty of Clock, in both directions
	Zone           string        // the offsets from UTC in January and July
	Unsynchronized bool          // the kernel says so of the clock
	Container      bool          // so the clock is its host's

	Packages map[string]string // the versions of the installed Debian packages, by name
	Units    []string          // the active services, without ".service"

	ConsoleStopped bool // and not failed
	Drained        bool // the agent has left the pools, and not for deploy
	Removed        bool // deploy has taken a site off the machine

	Drover   Drover
	Database Database
	// DocumentRoots are the folders that the enabled sites of Apache or nginx serve.
	DocumentRoots []string
	// Origin is the server that the first origin line in drover.conf names, or empty.
	Origin string
	// Recipient is the public key to which drover.conf encrypts the backups, or empty.
	Recipient string
	// BackupKeys are the public keys with which the machine logs in to the backups' store, in the form of HostKey.
	BackupKeys []string
	FilesKey   string   // the same for file sync
	Files      []string // which of drover.ini and the keys for HTTPS and backups it has, without their folders
	Profile    []string // the sorted lines of ProfileScript
	Releases   []Releases
	Releasing  bool    // a release has changed its virtual host, and has not ended
	Switch     *Switch // the release or rollback that has not ended, or nil. Drover 0.4.0 has stored none
	// Absent has a token for each web server that has missed a release. CaughtUp has the tokens that this machine has met.
	Absent   map[string]string
	CaughtUp []string

	// Applied is the site that the last complete run has set up, or nil. Begun is true once any run
	// has changed the machine.
	Applied *site.Site
	Begun   bool
	// AppliedAt is when that run has ended, by the machine's clock.
	AppliedAt time.Time
	// AppliedFile is the site's file of that run, or nil. Drover 0.4.0 has stored none.
	AppliedFile *site.AppliedFile
	// Restored is set on the machine to which a restore has brought the data. OnHold is set on all, until the site goes live.
	Restored *Restored
	OnHold   bool
	// Pending is the site of a run that has not ended, with the machines that it was about to remove; or nil.
	Pending *site.Site
}

// An Address is an IP address on an interface.
type Address struct {
	Interface string
	Prefix    netip.Prefix
	MAC       string
}

// A Listener is a listening TCP socket.
type Listener struct {
	Port    uint16
	Program string // such as "apache2"; empty if unknown
}

// Drover describes the installation of Drover on a machine.
type Drover struct {
	Version   string // empty if it is not installed
	SHA256    string // of /usr/sbin/drover, in hex
	Member    bool   // the machine has joined a cluster
	Command   string // the path that root's shell finds for "drover"
	Damaged   bool   // a unit of the package is missing or edited
	Installed Installed
}

// Installed is the record of the Drover that deploy has installed. It is empty if deploy has installed none.
type Installed struct {
	Source  string // the SHA-256 of the program or package that was sent
	Program string // that of /usr/sbin/drover afterwards; empty until the installation has ended
}

// Database describes the database server on a machine.
type Database struct {
	Kind      string   // "mariadb", "mysql", or empty if none is installed
	Version   string   // such as "10.11.6"
	Running   bool     // it answers root on its socket
	Databases []string // all but the server's own and Drover's
	Managed   bool     // Drover has set it up for replication
	Writable  bool     // read_only is off: of managed servers, this is the primary

	NeedsPassword bool // root logs in only with the password in /root/.my.cnf
	KeepsAllLogs  bool // its binary logs never expire
	LogsNeeded    bool // the agent has suspended their expiry
}

// Machines has the facts of a site's machines, by the machine's name.
type Machines map[string]Facts

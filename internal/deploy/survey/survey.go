package survey

import (
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/text/lazy"
	"github.com/drover-lvs/drover/internal/text/shell"
)

//go:embed survey.sh
var script string

// ProfileScript prints a web server's Profile.
//
//go:embed profile.sh
var ProfileScript string

// BackupKeysScript prints a machine's public keys for backups. It has two during a rotation.
const BackupKeysScript = `for key in /etc/drover/backup.ssh /etc/drover/backup.ssh.next; do
    ssh-keygen -y -P '' -f $key 2>/dev/null || true
done | cut -d ' ' -f 1,2`

// A Shell runs a script as root on a machine, and returns its output. *host.Host is one.
type Shell interface {
	Output(ctx context.Context, script string) (string, error)
}

// Take returns a machine's facts, apart from the facts that Locate and Probe add. state is the folder of deploy's
// records.
func Take(ctx context.Context, sh Shell, state string) (Facts, error) {
	text, err := sh.Output(ctx, "state="+shell.Quote(state)+"\n"+BackupKeysScript+" | sed 's/^/backupkey /'\n(\n"+ProfileScript+") | sed 's/^/profile /'\n"+script)
	if err != nil {
		return Facts{}, err
	}

	f, err := parse(text)
	if err != nil {
		return Facts{}, err
	}

	before := time.Now()
	if text, err = sh.Output(ctx, "date +%s.%N"); err != nil {
		return Facts{}, err
	}

	seconds, err := strconv.ParseFloat(strings.TrimRight(text, ".%N\n"), 64) // not every date has %N
	if err != nil {
		return Facts{}, fmt.Errorf("read the clock: %w", err)
	}

	f.ClockGap = time.Since(before) / 2
	f.Clock = time.UnixMilli(int64(seconds * 1000)).Sub(before.Add(f.ClockGap))
	return f, nil
}

var (
	architectures   = map[string]string{"x86_64": "amd64", "aarch64": "arm64"}
	systemDatabases = []string{"information_schema", "performance_schema", "mysql", "sys", "drover"}
	listenerLine    = lazy.Compile(`^(?:\S+\s+){3}\S*:(\d+)\s+\S+(?:\s+users:\(\("([^"]*)")?`)
	token           = lazy.Compile(`^[A-Z2-7]+$`)
	serverVersion   = lazy.Compile(`Ver (\d+\.\d+\.\d+)`)
)

func parse(text string) (Facts, error) {
	f := Facts{Packages: map[string]string{}, Absent: map[string]string{}}
	macs := map[string]string{}
	for line := range strings.Lines(host.Printable(text)) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		words := append(strings.Fields(value), "", "", "", "")
		var err error
		switch key {
		case "hostname":
			f.Hostname, _, _ = strings.Cut(value, ".")
		case "kernel":
			f.Kernel = value
		case "arch":
			f.Arch = architectures[value]
			if f.Arch == "" {
				f.Arch = value
			}
		case "system":
			f.System = value
		case "release":
			f.Release = value
		case "apt":
			f.Apt = true
		case "systemd":
			f.Systemd = true
		case "id":
			f.ID = value
		case "hostkey":
			f.HostKey = value
		case "backupkey":
			f.BackupKeys = append(f.BackupKeys, value)
		case "address":
			if prefix, err := netip.ParsePrefix(words[3]); err == nil {
				f.Addresses = append(f.Addresses, Address{Interface: words[1], Prefix: prefix})
			}
		case "address6":
			if prefix, err := netip.ParsePrefix(words[3]); err == nil {
				f.Addresses6 = append(f.Addresses6, Address{Interface: words[1], Prefix: prefix})
			}
		case "mac":
			macs[words[0]] = words[1]
		case "listener":
			if m := listenerLine.FindStringSubmatch(value); m != nil {
				port, _ := strconv.ParseUint(m[1], 10, 16)
				f.Listeners = appendNew(f.Listeners, Listener{uint16(port), m[2]})
			}
		case "disk":
			f.FreeDisk, _ = strconv.ParseInt(words[3], 10, 64)
			f.FreeDisk <<= 10
		case "package":
			f.Packages[words[0]] = words[1]
		case "unit":
			f.Units = append(f.Units, strings.TrimSuffix(words[0], ".service"))
		case "drover":
			f.Drover.Version = words[1]
		case "sha256":
			f.Drover.SHA256 = words[0]
		case "command":
			f.Drover.Command = value
		case "member":
			f.Drover.Member = true
		case "begun":
			f.Begun = true
		case "applied":
			f.Applied, err = site.ParseRecord(value)
		case "pending":
			f.Pending, err = site.ParseRecord(value)
		case "file":
			f.AppliedFile, err = site.ParseAppliedFile(value)
		case "restored":
			err = json.Unmarshal([]byte(value), &f.Restored)
		case "onhold":
			f.OnHold = true
		case "appliedat":
			f.AppliedAt = unixTime(value)
		case "recipient":
			f.Recipient = words[0]
		case "installed":
			err = json.Unmarshal([]byte(value), &f.Drover.Installed)
		case "dbserver", "read_only", "needs_password", "logs_expire", "logs_needed", "database":
			f.Database.add(key, value)
		case "zone":
			f.Zone = value
		case "synchronized":
			f.Unsynchronized = value == "no"
		case "container":
			f.Container = true
		case "damaged":
			f.Drover.Damaged = true
		default:
			f.addWeb(key, value, words)
		}

		if err != nil {
			return Facts{}, fmt.Errorf("read deploy's record %s.json: %w", key, err)
		}
	}

	for i, a := range f.Addresses {
		f.Addresses[i].MAC = macs[a.Interface]
	}

	return f, nil
}

// addWeb stores a fact about the site that the machine serves.
func (f *Facts) addWeb(key, value string, words []string) {
	switch key {
	case "origin":
		f.Origin = words[0]

	case "root":
		f.DocumentRoots = appendNew(f.DocumentRoots, strings.Trim(value, `"' `))

	case "releasing":
		f.Releasing = true

	case "removed":
		f.Removed = true

	case "consolestopped":
		f.ConsoleStopped = true

	case "agent":
		f.Drained = isLeaving(value)

	case "switch":
		var s Switch
		if json.Unmarshal([]byte(value), &s) == nil { // a power cut may have left it empty
			f.Switch = &s
		}

	case "absent":
		if token.MatchString(words[1]) {
			f.Absent[words[0]] = words[1]
		}

	case "caughtup":
		f.CaughtUp = append(f.CaughtUp, value)

	case "profile":
		f.Profile = append(f.Profile, value)

	case "fileskey":
		f.FilesKey = value

	case "has":
		f.Files = append(f.Files, value)

	case "releases":
		r := Releases{App: words[0], Sources: map[int]Source{}}
		r.Current, _ = strconv.Atoi(words[1])

		for _, word := range words[2:] {
			if n, _ := strconv.Atoi(word); n > 0 {
				r.Kept = append(r.Kept, n)
			}
		}

		slices.Sort(r.Kept)
		f.Releases = append(f.Releases, r)

	case "source": // follows the line with the releases
		if n, err := strconv.Atoi(words[0]); err == nil && len(f.Releases) > 0 {
			f.Releases[len(f.Releases)-1].Sources[n] = Source{unixTime(words[1]), words[2]}
		}

	case "trees": // follows the line with the releases, and is empty if the agent does not answer
		var s wire.FilesStatus
		if json.Unmarshal([]byte(value), &s) == nil && len(s.Trees) > 0 && len(f.Releases) > 0 {
			f.Releases[len(f.Releases)-1].Origin = s.Trees[0].Origin
		}
	}
}

// isLeaving reports whether an agent's status has a drain. The status is empty if the agent does not answer.
func isLeaving(status string) bool {
	type part struct {
		Name   string
		Status struct{ Leaving bool }
	}

	var s struct{ Parts []part }
	_ = json.Unmarshal([]byte(status), &s) // other parts have other types, which it skips

	return slices.ContainsFunc(s.Parts, func(p part) bool { return p.Name == "directors" && p.Status.Leaving })
}

func (d *Database) add(key, value string) {
	switch {
	case key == "dbserver":
		d.Kind = "mysql"
		if strings.Contains(value, "MariaDB") {
			d.Kind = "mariadb"
		}

		if m := serverVersion.FindStringSubmatch(value); m != nil {
			d.Version = m[1]
		}

	case key == "read_only":
		d.Running = true
		d.Writable = value == "0"

	case key == "needs_password":
		d.NeedsPassword = true

	case key == "logs_expire":
		d.KeepsAllLogs = value == "0"

	case key == "logs_needed":
		d.LogsNeeded = true

	case value == "drover":
		d.Managed = true

	case !slices.Contains(systemDatabases, value):
		d.Databases = append(d.Databases, value)
	}
}

// unixTime returns the zero Time unless the text is a number of seconds.
func unixTime(text string) time.Time {
	seconds, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return time.Time{}
	}

	return time.Unix(seconds, 0)
}

func appendNew[T comparable](list []T, item T) []T {
	if slices.Contains(list, item) {
		return list
	}
	return append(list, item)
}

// Locate fills in the interface that has the machine's address.
func (f *Facts) Locate(address netip.Addr) {
	for _, a := range f.Addresses {
		if a.Prefix.Addr() == address && a.Interface != "lo" {
			f.Interface = a.Interface
			f.Prefix = a.Prefix
			f.MAC = a.MAC
		}
	}
}

// Holds reports whether any interface has the address.
func (f Facts) Holds(address netip.Addr) bool {
	return slices.ContainsFunc(f.Addresses, func(a Address) bool { return a.Prefix.Addr() == address })
}

// Address6 returns the machine's lowest address in the subnet of an IPv6 VIP, or the zero Prefix.
func (f Facts) Address6(vip netip.Addr) (own netip.Prefix) {
	for _, a := range f.Addresses6 {
		p := a.Prefix
		isLowest := !own.IsValid() || p.Addr().Less(own.Addr())
		if a.Interface == f.Interface && p.Contains(vip) && p.Addr() != vip && isLowest {
			own = p
		}
	}

	return own
}

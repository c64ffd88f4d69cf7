// Package secrets brings the key files that machines share to the members whose roles need them. Each is a document,
// encrypted for those roles. See docs/design/cluster.md.
package secrets

import (
	"crypto/rand"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/net/remote"
	"github.com/drover-lvs/drover/internal/net/trust"
)

// The names of secrets.
const (
	SyncKey        = "sync.key"
	DatabaseSecret = "mariadb.secret"
	CheckSecret    = "mariadb-check.secret"
	BackupKey      = "backup.ssh"
	directorKey    = "director.key"
	agentKey       = "agent.key"
)

// A kind is one shared file.
type kind struct {
	name    string
	holders []cluster.Role // the roles that get the file
	makers  []cluster.Role // the roles whose file is adopted while the cluster has none
	check   func(text string) error
	fresh   func(old string) string // makes a new value; nil if the file is derived, or no secret
	login   bool                    // a server has to accept a new value before members use it
	derived string                  // the secret that changes with it
	always  bool                    // the cluster makes it if the first director has none
	binary  bool                    // the file need not be text, so all its bytes count
	group   string                  // a group that may read the file
	after   string                  // what the operator does after a change
}

var (
	directors = []cluster.Role{cluster.Director}
	databases = []cluster.Role{cluster.Database}
	proxies   = []cluster.Role{cluster.Proxy}
	both      = []cluster.Role{cluster.Director, cluster.Database}
)

// kinds has director.key before agent.key, which is derived from it. The cluster never makes these two by itself:
// members have certificates, and a shared key would let a removed machine back in.
var kinds = []kind{
	{
		name:    SyncKey,
		holders: directors,
		makers:  directors,
		always:  true,
		binary:  true,
		check:   matches(`(?s)^.{16,}$`),
		fresh:   func(string) string { return rand.Text() + rand.Text() + "\n" },
		after:   "Restart the directors that run Drover 0.3.0 or older.",
	},
	{
		name:    directorKey,
		holders: directors,
		makers:  directors,
		derived: agentKey,
		check:   keyOf(trust.Director),
		fresh:   func(string) string { return trust.NewKey().Text() },
		after:   "agent.key changes with it. Copy both to machines that are not members.",
	},
	{name: agentKey, holders: []cluster.Role{cluster.Server, cluster.Proxy}, check: keyOf(trust.Agent)},
	{
		name:    "proxy.key",
		holders: proxies,
		makers:  proxies,
		group:   "drover-proxy",
		check:   keyOf(trust.Proxy),
		fresh:   func(string) string { return trust.NewProxyKey().Text() },
		after:   "Copy it to proxies that are not members.",
	},
	{
		name:    DatabaseSecret,
		holders: databases,
		makers:  databases,
		login:   true,
		derived: CheckSecret,
		check:   matches(`^v1:[!-~]{26,200}$`),
		fresh:   nextDatabaseSecret,
	},
	// The password with which directors log in to the databases. A database server may choose it: it opens no director.
	{name: CheckSecret, holders: both, makers: both, check: matches(`^[0-9a-f]{32}$`)},
	{
		name:    BackupKey,
		holders: databases,
		makers:  databases,
		login:   true,
		check:   matches(`(?s)^-----BEGIN [A-Z ]*PRIVATE KEY-----.*-----$`),
		fresh:   func(string) string { return remote.NewKeyText() },
	},
	{name: "backup.hosts", holders: databases, makers: databases, check: matches(`(?m)^[^#\n]+[ \t](ssh|ecdsa|sk)-\S+[ \t]+\S+`)},
}

func keyOf(role trust.Role) func(string) error {
	return func(text string) error {
		_, err := trust.ParseKey(text, role)
		return err
	}
}

func matches(pattern string) func(string) error {
	return func(text string) error {
		if !regexp.MustCompile(pattern).MatchString(strings.TrimSpace(text)) {
			return errors.New("it is damaged, or is another kind of file")
		}
		return nil
	}
}

func has(m cluster.Machine, roles []cluster.Role) bool { return slices.ContainsFunc(roles, m.Has) }

func find(name string) (kind, error) {
	var names []string
	for _, k := range kinds {
		if k.name == name {
			return k, nil
		}
		names = append(names, k.name)
	}

	return kind{}, fmt.Errorf("secret %.40q: expected one of %s", name, strings.Join(names, ", "))
}

// KnownTo returns the secrets that a machine with m's roles can read, if the cluster has them.
// Removing the machine does not change them.
func KnownTo(m cluster.Machine) []string {
	var names []string
	for _, k := range kinds {
		if m.Has(cluster.Director) || has(m, k.holders) {
			names = append(names, k.name)
		}
	}

	return names
}

// Exposed is KnownTo without the secrets that the cluster of s does not have.
func Exposed(s *cluster.Session, m cluster.Machine) []string {
	return slices.DeleteFunc(KnownTo(m), func(name string) bool {
		d, _ := s.Stored(prefix + name) // the serial is there also for a machine that can't read the data
		return d.Serial == 0
	})
}

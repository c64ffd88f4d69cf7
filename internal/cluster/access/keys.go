package access

import (
	"fmt"
	"path"
	"strings"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store"
)

// A right is what a member that is no director may do with a key.
type right int

const (
	none     right = iota
	own            // read, write and delete it
	shared         // write and delete it, unless it has another member's lease
	leased         // as shared, but write it only with a lease
	claim          // write and delete it, unless its lock's entry has another member's lease
	document       // put back a newer version that a director has signed
)

// documents begins the keys of the signed documents.
const documents = "doc/"

// private has the prefixes below which only directors read more than their own keys.
var private = []string{"config/", "secret/"}

// rightTo is the list of the keys that members write. Directors write all keys.
func (c caller) rightTo(key string) right {
	is := func(pattern string) bool {
		matches, _ := path.Match(pattern, key) // the patterns are valid
		return matches
	}

	serves := c.Has(cluster.Server) || c.Has(cluster.Proxy)
	switch {
	case strings.HasPrefix(key, documents):
		return document
	case is("member/present/" + c.ID), is("mariadb/*/vote/" + c.ID),
		is("discover/"+c.ID) && serves,
		is("secret/*/"+c.ID) && (c.Has(cluster.Database) || c.Has(cluster.Proxy)):
		return own
	case is("lock/*/*" + store.ClaimSuffix):
		return claim
	case is("lock/*/*"), is("files/*/origin/*"),
		(is("mariadb/*/lease") || is("mariadb/*/recent/*")) && MayFailOver(c.roster, c.Machine):
		return leased
	case is("files/*/moved"), is("mariadb/*/motion") && MayFailOver(c.roster, c.Machine):
		return shared
	}

	return none
}

// MayFailOver reports whether a machine may write the keys of a database's failover. A cluster without the role
// database has copied the secret by hand, so any server may have it. The user's own etcd knows no roles.
func MayFailOver(r cluster.Roster, m cluster.Machine) bool {
	mayHaveSecret := m.Has(cluster.Server) && len(r.With(cluster.Database)) == 0
	return m.Has(cluster.Database) || m.Has(cluster.Director) || len(r.Endpoints) > 0 || mayHaveSecret
}

// checkRead checks a range in etcd's form: an empty end means one key, and the end "\x00" means all later keys.
func (c caller) checkRead(key, end []byte) error {
	from, to := string(key), string(end)
	if c.Has(cluster.Director) || to == "" && c.rightTo(from) == own {
		return nil
	}

	for _, prefix := range private {
		reachesIntoPrefix := from < prefix && (to > prefix || to == "\x00")
		if strings.HasPrefix(from, prefix) || reachesIntoPrefix {
			return fmt.Errorf("only a director may read the keys below %s", prefix)
		}
	}

	return nil
}

package mariadb

import (
	"os"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/arbiter"
	"github.com/drover-lvs/drover/internal/cluster/census"
)

// voteTimeout is how long a request to the cluster may take. It outlasts an election in etcd.
const voteTimeout = 5 * time.Second

// A quorum is this server's connection to the cluster of machines, whose arbiters vote on failovers.
type quorum struct {
	*arbiter.Group
	session *cluster.Session
	census  *census.Reader

	counted countedTally
}

func clusterFolder() string { return cluster.Folder(os.Getenv) }

func (c *Cluster) quorumOver(session *cluster.Session) *quorum {
	return &quorum{
		Group:   arbiter.NewGroup(session, c.secret.group()),
		session: session,
		census:  census.NewReader(session),
	}
}

// needQuorum connects to the cluster of machines, unless c has that connection.
func (c *Cluster) needQuorum() (*quorum, error) {
	if c.quorum != nil {
		select {
		case <-c.quorum.session.Done(): // the machine has left, and may have joined again
			c.closeQuorum()
		default:
		}
	}

	if c.quorum == nil {
		session, err := cluster.Open(clusterFolder())
		if err != nil {
			return nil, err
		}
		c.quorum = c.quorumOver(session)
		c.ownsQuorum = true
	}

	return c.quorum, nil
}

// borrowQuorum makes c use the pilot's session with the cluster, unless that session is nil. A second session would
// poll the store too.
func (c *Cluster) borrowQuorum(session *cluster.Session) {
	if session != nil && (c.quorum == nil || c.quorum.session != session) {
		c.closeQuorum()
		c.quorum = c.quorumOver(session)
	}
}

func (c *Cluster) closeQuorum() {
	if c.ownsQuorum {
		c.quorum.session.Close()
	}
	c.quorum = nil
	c.ownsQuorum = false
}

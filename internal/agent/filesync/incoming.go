package filesync

import (
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
	"github.com/drover-lvs/drover/internal/agent/wire"
)

// Incoming says whether the other servers' changes to a tree arrive here. Backups need to know.
type Incoming = wire.Incoming

// staleAfter is how far this server's copy may lag behind a peer before that peer's changes count as not arriving.
const staleAfter = time.Minute

func (t *tree) incoming(c replica.Claim) Incoming {
	return t.survey(c, func(server string) string {
		l, err := t.link(server)
		if err != nil {
			return err.Error()
		}
		return l.whyUnheard()
	})
}

// survey counts the servers that may change the tree: all if it merges changes, or else only the
// origin that c names. It also lists the peers among them whose changes don't arrive here. The
// callback why returns the reason for one peer, or "" if its changes arrive.
func (t *tree) survey(c replica.Claim, why func(server string) string) (in Incoming) {
	everyone := t.sends(replica.Claim{}) // also a server that is not the origin
	for _, s := range t.servers {
		if !everyone && s.Name != c.Origin {
			continue
		}

		in.Writers++
		if s.Name == t.self {
			continue
		}

		if reason := why(s.Name); reason != "" {
			if in.Unheard == nil {
				in.Unheard = map[string]string{}
			}
			in.Unheard[s.Name] = reason
		}
	}

	return in
}

// whyUnheard returns why the peer's changes don't arrive here, or "" if they do. It uses the status
// that the peer sends with its periodic probe (opCanary): our own connection to the peer proves
// nothing about the opposite direction.
func (l *link) whyUnheard() string {
	l.mu.Lock()
	defer l.mu.Unlock()

	switch behind := time.Since(l.viewAt) + time.Duration(l.view.Behind*float64(time.Second)); {
	case l.view.State == "":
		return "nothing has arrived from " + l.Name + " since this agent started"
	case behind > staleAfter:
		return "it is over a minute behind " + l.Name
	case l.view.State == Failing:
		return "some files from " + l.Name + " don't arrive"
	}

	return ""
}

// Stopped returns the status of this server while its agent is not running, so no changes arrive. It takes each tree's
// origin from the configuration.
func (c Config) Stopped() (Status, error) {
	var err error
	if c.Name, err = c.self(); err != nil {
		return Status{}, err
	}

	s := Status{Name: c.Name, Servers: c.Servers}
	for _, p := range c.plans() {
		t := &tree{plan: p}
		status := TreeStatus{Name: t.Name, Path: disk.Text(t.Path)}
		status.Origin = t.Origin
		status.Incoming = t.survey(status.Claim, func(string) string { return "file sync is not running" })
		s.Trees = append(s.Trees, status)
	}

	return s, nil
}

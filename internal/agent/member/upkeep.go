package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/secrets"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/control"
)

const (
	// rosterTimeout bounds the wait for other machines' rosters, which delays etcd's start.
	rosterTimeout = 2 * time.Second
	// repairInterval is how often a director checks all documents, also without a known fault.
	repairInterval = time.Minute
	fetchInterval  = time.Hour
)

// followRoster gets the roster from the directors themselves. That works without a quorum, and a voter can't hide a
// revocation from it.
func (m *member) followRoster(ctx context.Context) error {
	return m.fetchRosters(ctx, m.session.Roster().With(cluster.Director))
}

// fetchRosters accepts the newest roster that any of the machines has. It returns an error only for a bad roster.
func (m *member) fetchRosters(ctx context.Context, from []cluster.Machine) error {
	ctx, cancel := context.WithTimeout(ctx, rosterTimeout)
	defer cancel()

	have := hashOf(m.session.SignedRoster())
	faults := make([]error, len(from))
	var asking sync.WaitGroup
	for i, other := range from {
		asking.Go(func() {
			var roster []byte
			if other.ID == m.session.Self().ID ||
				callMember(ctx, m.session, other, "/v1/roster", have, &roster) != nil ||
				len(roster) == 0 {
				return
			}

			if err := m.session.AcceptRoster(roster); err != nil {
				faults[i] = fmt.Errorf("from %s: %w", other.Name, err)
			}
		})
	}

	asking.Wait()
	return errors.Join(faults...)
}

// repair puts documents back that the store has lost, as it has after the cluster's first start.
func (m *member) repair(ctx context.Context) error {
	due := m.repaired.IsZero() || (m.session.Self().Has(cluster.Director) && time.Since(m.repaired) > repairInterval)
	if !due && len(m.session.Faults()) == 0 {
		return nil
	}

	err := m.session.Repair(ctx)
	if err == nil {
		m.repaired = time.Now()
	}

	return err
}

// installSecrets keeps the key files that this machine's roles need beside drover.conf.
func (m *member) installSecrets(ctx context.Context) error {
	states, err := m.syncSecrets(ctx)
	var faults []error
	for _, s := range states {
		faults = append(faults, s.Err)
	}
	return cmp.Or(errors.Join(faults...), err)
}

func (m *member) syncSecrets(ctx context.Context) ([]secrets.State, error) {
	m.syncing.Lock()
	defer m.syncing.Unlock()

	if m.keys == "" {
		m.keys = filepath.Dir(m.host.Snapshot().Config)
	}

	states, err := secrets.Sync(ctx, m.session, m.keys)
	for _, s := range states {
		if s.Status == secrets.Written {
			m.host.Emit(daemon.Event{State: "INSTALLED", Subject: s.Name, Message: "wrote " + s.Path})
		}
	}

	return states, err
}

// keepCertificates renews this machine's certificate, and keeps the files for the user's own etcd up to date.
func (m *member) keepCertificates(ctx context.Context) error {
	if !m.newest.Load().Quorum {
		m.catchUp(ctx)
	}
	_, err := m.saveAuthorities()
	return errors.Join(err, m.renew(ctx), m.keepEtcdFiles(ctx))
}

func (m *member) renew(ctx context.Context) (err error) {
	if !m.session.RenewalDue() {
		return nil
	}

	var certificate []byte
	if self := m.session.Self(); self.Has(cluster.Director) {
		certificate, err = m.session.Issue(self.ID)
	} else {
		err = callDirector(ctx, m.session, "/v1/renew", control.None{}, &certificate)
	}
	if err == nil {
		err = m.session.Install(certificate)
	}
	if err == nil {
		m.host.Emit(daemon.Event{
			State:   "RENEWED",
			Message: "the certificate is valid until " + m.session.Certificate().NotAfter.Format(time.DateOnly),
		})
	}

	return err
}

func (m *member) keepEtcdFiles(ctx context.Context) error {
	if len(m.session.Roster().Endpoints) == 0 {
		return nil
	}

	files, err := m.settings.Load().etcdFiles()
	if err != nil {
		return err
	}

	if files.Authority == nil && time.Since(m.fetched) > fetchInterval {
		// The old files stay in use while no director answers, and the census says so if they stop working.
		if callDirector(ctx, m.session, "/v1/etcd-files", control.None{}, &files) != nil {
			return nil
		}
		m.fetched = time.Now()
	}

	return files.store(m.folder)
}

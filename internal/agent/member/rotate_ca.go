package member

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store/etcd"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

func votersOf(r cluster.Roster) []cluster.Machine {
	return slices.DeleteFunc(r.Machines, func(m cluster.Machine) bool { return !m.Voter })
}

// authorityStep brings this machine's certificate and its etcd to the roster's CAs.
func (m *member) authorityStep(ctx context.Context, _ string, request stepRequest) error {
	if _, err := m.session.Read(ctx, "roster"); err != nil {
		return err
	}

	if request.Pass == checking {
		_, err := m.runningDirector(ctx)
		return err
	}

	if m.session.Roster().Authorities.Rotation != request.Rotation {
		return cluster.ErrOvertaken
	}

	if _, err := m.saveAuthorities(); err != nil {
		return err
	}

	if err := m.renew(ctx); err != nil || !m.session.Self().Voter || len(votersOf(m.session.Roster())) == 1 {
		return err
	}

	return m.reloadEtcd(ctx)
}

// saveAuthorities writes the roster's CAs to ca.pem, and returns them sorted.
func (m *member) saveAuthorities() ([]string, error) {
	m.writing.Lock()
	defer m.writing.Unlock()

	list := m.session.AuthoritiesPEM()
	path := cluster.AuthorityFile(m.folder)
	text := strings.Join(list, "")

	slices.Sort(list)
	if old, err := os.ReadFile(path); err == nil && string(old) == text {
		return list, nil
	}

	return list, atomicfile.Write(path, []byte(text), 0o600)
}

var errEtcdRestarts = errors.New("its etcd has not come back: see drover agent logs there")

// reloadEtcd returns nil once etcd runs with the roster's CAs, and is part of a quorum. etcd reads
// ca.pem only when it starts.
func (m *member) reloadEtcd(ctx context.Context) error {
	m.seat.mu.Lock()
	defer m.seat.mu.Unlock()

	if v := m.seat.running.Load(); v == nil || !closed(v.Ready()) {
		return errEtcdRestarts
	}

	if slices.Equal(m.seat.authorities, slices.Sorted(slices.Values(m.session.AuthoritiesPEM()))) {
		return nil
	}

	if err := checkSpare(m.session.Etcd().Health(ctx)); err != nil {
		return err
	}

	m.seat.handOver(ctx)
	m.seat.stop() // vote starts it again
	return errEtcdRestarts
}

// checkSpare returns an error unless the voters keep their quorum without one that works.
func checkSpare(voters []etcd.Health) error {
	all := len(voters)
	if working := len(slices.DeleteFunc(voters, func(h etcd.Health) bool { return !h.HasLeader })); working-1 <= all/2 {
		return fmt.Errorf("its etcd can't restart while only %d of %d voters work: see drover cluster status", working, all)
	}
	return nil
}

// distrustsPeers reports whether the running etcd has peers, and lacks the CA that issues their
// certificates. That happens to a voter that was alone or cut off during a rotation.
func (m *member) distrustsPeers() bool {
	return len(votersOf(m.session.Roster())) > 1 && !slices.Contains(m.seat.authorities, m.session.AuthoritiesPEM()[0])
}

// catchUp gets the roster and the CA's key from the voters, whose etcd refuses a machine that has missed a rotation.
func (m *member) catchUp(ctx context.Context) {
	_ = m.fetchRosters(ctx, votersOf(m.session.Roster())) // followRoster reports a bad one

	for _, other := range votersOf(m.session.Roster()) {
		var sealed []byte
		_, err := m.session.Issue(other.ID)
		if errors.Is(err, cluster.ErrNoAuthority) &&
			callMember(ctx, m.session, other, "/v1/authority", control.None{}, &sealed) == nil {
			_ = m.session.AcceptAuthority(sealed) // renew reports a key that is still missing
		}
	}
}

func (m *member) sendAuthority(_ context.Context, cs tls.ConnectionState, _ control.None) ([]byte, error) {
	if _, err := m.session.Identify(cs); err != nil {
		return nil, err
	}
	return m.session.SealedAuthority()
}

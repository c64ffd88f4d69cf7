package cluster_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store/memory"
	"github.com/drover-lvs/drover/internal/net/trust"
	"github.com/drover-lvs/drover/test/must"
)

const day = 24 * time.Hour

// withClock runs f on a machine whose clock is off by skew. The right time is the same in each call.
func withClock(t *testing.T, skew time.Duration, f func(*testing.T)) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(365*day + skew)
		f(t)
	})
}

// onMember is withClock with a session on the folder.
func onMember(t *testing.T, folder string, skew time.Duration, f func(*testing.T, *cluster.Session)) {
	withClock(t, skew, func(t *testing.T) { f(t, openOn(t, folder, memory.New())) })
}

func foundOnTime(t *testing.T) string {
	folder := t.TempDir()
	withClock(t, 0, func(t *testing.T) { must.NoError(t, cluster.Init(folder, founder, nil)) })
	return folder
}

// The director makes a token for an hour while its clock is right.
func TestJoinWithWrongClocks(t *testing.T) {
	for _, row := range []struct {
		name             string
		joiner, director time.Duration
		want             string
	}{
		{"five minutes ahead", 5 * time.Minute, 0, ""},
		{"five minutes behind", -5 * time.Minute, 0, ""},
		{"hours ahead", 8 * time.Hour, 0, "8h0m0s ahead of the director's"},
		{"behind the director's certificate", -48 * time.Hour, 0, "48h0m0s behind the director's"},
		{"the director jumps back", 0, -8 * time.Hour, "8h0m0s ahead of the director's"},
		{"the director jumps ahead", 0, 8 * time.Hour, "has expired"},
		{"both are behind", -8 * time.Hour, -8 * time.Hour, ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			d1 := foundOnTime(t)
			candidate := cluster.NewCandidate()
			var token cluster.Token
			onMember(t, d1, 0, func(t *testing.T, s *cluster.Session) { token = invite(t, s, time.Hour) })

			join := func(joiner, director time.Duration) (err error) {
				var request cluster.JoinRequest
				var welcome cluster.Welcome

				onMember(t, d1, joiner, func(t *testing.T, s *cluster.Session) {
					must.NoError(t, handshake(t, token.TLS(), s))
					request = candidate.Request(token, "rs1", newAddress, "")
				})

				onMember(t, d1, director, func(t *testing.T, s *cluster.Session) { welcome, err = s.Admit(t.Context(), request) })
				if err == nil {
					withClock(t, joiner, func(t *testing.T) { err = candidate.Save(t.TempDir(), token, welcome) })
				}

				return err
			}

			wantText(t, "joining", join(row.joiner, row.director), row.want)
			if row.want != "" {
				wantText(t, "the same token with right clocks", join(0, 0), "")
			}
		})
	}
}

// A machine with a wrong clock judges a certificate that was issued just now.
func TestCertificateWithWrongClocks(t *testing.T) {
	type verdict struct{ Peer, Identify, Agent, Installs, RenewalDue bool }
	folder := foundOnTime(t)
	usual := verdict{Peer: true, Identify: true, Agent: true, Installs: true}
	for _, row := range []struct {
		name string
		skew time.Duration
		want verdict
	}{
		{"hours ahead", 14 * time.Hour, usual},
		{"a day behind", -day, usual},
		{"25 hours behind", -25 * time.Hour, verdict{Identify: true, Agent: true, RenewalDue: true}},
		{"a month ahead", 31 * day, verdict{Identify: true, Agent: true, RenewalDue: true}},
		{"a year ahead", 365 * day, verdict{Identify: true, Agent: true, RenewalDue: true}},
	} {
		onMember(t, folder, row.skew, func(t *testing.T, s *cluster.Session) {
			_, peer := s.Peer(connectionOf(s))
			_, known := s.Identify(connectionOf(s))
			agent := cluster.NewCredentials(folder, trust.KeyFile{Role: trust.Agent}).Recheck(trust.Director, connectionOf(s))
			wantEqual(t, row.name, verdict{peer == nil, known == nil, agent == nil, s.Install(s.Certificate().Raw) == nil, s.RenewalDue()}, row.want)
		})
	}
}

func TestRenewalFollowsTheClockThereAndBack(t *testing.T) {
	folder := foundOnTime(t)
	for _, skew := range []time.Duration{200 * day, 0, -200 * day, 0} {
		onMember(t, folder, skew, func(t *testing.T, s *cluster.Session) {
			wantEqual(t, "RenewalDue after the jump", s.RenewalDue(), true)
			certificate, err := s.Issue(s.Self().ID)
			must.NoError(t, err)
			must.NoError(t, s.Install(certificate))
			wantEqual(t, "RenewalDue after the renewal", s.RenewalDue(), false)
		})
	}
}

func TestLaterVersionWinsWhateverTheClock(t *testing.T) {
	folder := foundOnTime(t)
	for _, skew := range []time.Duration{8 * time.Hour, -8 * time.Hour} {
		onMember(t, folder, skew, func(t *testing.T, s *cluster.Session) {
			write(t, s, "config", skew.String())
			must.NoError(t, s.Overrule(t.Context(), nil))
			wantDocument(t, s, "config", skew.String(), nil)
		})
	}
}

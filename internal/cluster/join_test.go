package cluster_test

import (
	"bytes"
	"crypto/tls"
	"errors"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/cluster/store/memory"
	"github.com/drover-lvs/drover/test/must"
)

var newAddress = netip.MustParseAddrPort("192.0.2.99:7420")

func invite(t *testing.T, director *cluster.Session, ttl time.Duration) cluster.Token {
	t.Helper()
	token, err := director.Invite(t.Context(), []cluster.Role{cluster.Server}, ttl)
	must.NoError(t, err)
	return token
}

func TestRefusalsChangeNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		d1 := c.Add("d1", cluster.Director)
		d2 := c.Add("d2", cluster.Director)
		rs1 := c.Add("rs1", cluster.Server)
		expired := invite(t, d1, time.Second)
		good := invite(t, d1, time.Hour)
		ofOther := invite(t, d2, time.Hour)
		foreign := invite(t, clustertest.New(t).Director(), time.Hour)

		time.Sleep(2 * time.Second)
		before := raw(t, d1, "roster")
		type request = cluster.JoinRequest

		for _, row := range []struct {
			want   string
			change func(*request)
		}{
			{"has expired", func(r *request) { r.Token = expired.String() }},
			{"another cluster or director", func(r *request) { r.Token = foreign.String() }},
			{"another cluster or director", func(r *request) { r.Token = ofOther.String() }},
			{"another cluster or director", func(r *request) { r.Token = r.Token[:56] + ofOther.String()[56:] }},
			{"does not know", func(r *request) { r.Token = r.Token[:56] + foreign.String()[56:] }},
			{"damaged", func(r *request) { r.Token = r.Token[:81] }},
			{"3h0m0s behind", func(r *request) { r.Time = r.Time.Add(-3 * time.Hour) }},
			{"no member has the ID", func(r *request) { r.Replace = "m-1" }},
			{"made this token", func(r *request) {
				r.Name = "d1"
				r.Replace = d1.Self().ID
			}},
			{"6m0s ahead", func(r *request) { r.Time = r.Time.Add(6 * time.Minute) }},
			{"--replace " + rs1.Self().ID, func(r *request) { r.Name = "RS1" }},
			{"has the address", func(r *request) { r.Address = rs1.Self().Address }},
			{"expected up to 64", func(r *request) { r.Name = "a\nb" }},
			{"expected an address", func(r *request) { r.Address = netip.AddrPort{} }},
			{"damaged", func(r *request) { r.SigningKey = nil }},
			{"same key", func(r *request) { r.SigningKey = d1.Self().SigningKey }},
			{"role that this token lacks", func(r *request) {
				r.Name = "d2"
				r.Replace = d2.Self().ID
			}},
			{"another name and address", func(r *request) { r.Replace = rs1.Self().ID }},
		} {
			r := cluster.NewCandidate().Request(good, "new", newAddress, "")
			row.change(&r)
			_, err := d1.Admit(t.Context(), r)
			if !errors.Is(err, cluster.ErrRefused) || !strings.Contains(err.Error(), row.want) {
				t.Errorf("got %v, want %q", err, row.want)
			}
		}

		if !bytes.Equal(raw(t, d1, "roster"), before) {
			t.Error("a refusal has changed the roster")
		}

		_, err := d1.Admit(t.Context(), cluster.NewCandidate().Request(good, "rs1", newAddress, rs1.Self().ID))
		must.NoError(t, err)
		<-rs1.Done()
	})
}

func TestTokenWorksOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		d1 := c.Add("d1", cluster.Director)
		token, err := cluster.ParseToken(" " + strings.ToUpper(invite(t, d1, time.Hour).String()) + "\n")
		must.NoError(t, err)

		unused := raw(t, d1, "roster")
		candidate := cluster.NewCandidate()
		folder := t.TempDir()

		must.NoError(t, os.WriteFile(filepath.Join(d1.Folder(), "documents", ".roster123"), nil, 0o600)) // left by a crash
		var welcome cluster.Welcome
		for range 2 { // the first answer is lost
			welcome, err = d1.Admit(t.Context(), candidate.Request(token, "rs1", newAddress, ""))
			must.NoError(t, err)
		}

		wantText(t, "another machine's welcome", cluster.NewCandidate().Save(folder, token, welcome), "does not match")
		wantText(t, "another token's welcome", candidate.Save(folder, cluster.Token{}, welcome), "does not match")
		renamed := welcome
		renamed.Documents = [][]byte{bytes.Replace(welcome.Documents[0], []byte(`"name":"roster"`), []byte(`"name":"other"`), 1)}
		wantText(t, "a welcome without a roster", candidate.Save(folder, token, renamed), "does not match")
		must.NoError(t, candidate.Save(folder, token, welcome))
		wantError(t, "a second Save", candidate.Save(folder, token, welcome), cluster.ErrMember)

		plant(t, c, "roster", unused)
		_, err = c.Reopen(d1).Admit(t.Context(), cluster.NewCandidate().Request(token, "rs2", netip.MustParseAddrPort("192.0.2.98:7420"), ""))
		if err == nil || !strings.Contains(err.Error(), "has been used") || len(d1.Roster().Machines) != 2 {
			t.Errorf("after a rollback: %v", err)
		}
	})
}

func TestTokenLimits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d1 := openOn(t, found(t), memory.New())
		for _, row := range []struct {
			name         string
			ttl, expired time.Duration // expired: since when the other tokens are
			others       int
			want         string
		}{
			{"no time", 0, 0, 0, "can't last"},
			{"30 days", 30 * day, 0, 0, ""},
			{"longer", 30*day + 1, 0, 0, "can't last"},
			{"records stay for a day", time.Hour, day, 1000, "has 1000 tokens"},
			{"older records make room", time.Hour, day + 1, 1000, ""},
		} {
			_, err := d1.ChangeRosterOffline(func(r *cluster.Roster) error {
				r.Invitations = slices.Repeat([]cluster.Invitation{{Expires: time.Now().Add(-row.expired)}}, row.others)
				return nil
			})
			must.NoError(t, err)
			_, err = d1.Invite(t.Context(), founder.Roles, row.ttl)
			wantText(t, row.name, err, row.want)
		}
	})
}

// handshake returns the client's error.
func handshake(t *testing.T, client *tls.Config, server *cluster.Session) error {
	config, err := server.OpenTLS()
	must.NoError(t, err)
	near, far := net.Pipe()
	defer near.Close()

	go func() {
		defer far.Close()
		_ = tls.Server(far, config).Handshake()
	}()

	must.NoError(t, near.SetDeadline(time.Now().Add(time.Second))) // a pipe has no buffer for the client's alert
	return tls.Client(near, client).Handshake()
}

func TestTokenPinsItsDirector(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		d1 := c.Add("d1", cluster.Director)
		rs1 := c.Add("rs1", cluster.Server)
		token := invite(t, d1, time.Hour)
		must.NoError(t, handshake(t, token.TLS(), d1))
		wantError(t, "a server of the cluster", handshake(t, token.TLS(), rs1), cluster.ErrForeignToken)
		wantError(t, "another cluster", handshake(t, token.TLS(), clustertest.New(t).Director()), cluster.ErrForeignToken)
	})
}

func TestCertificatesAge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		folder := t.TempDir()
		must.NoError(t, cluster.Init(folder, cluster.Machine{Name: "d1", Address: newAddress, Roles: []cluster.Role{cluster.Director}}, nil))

		for _, row := range []struct {
			wait time.Duration
			due  bool
			peer error
		}{
			{9 * day, false, nil},
			{11 * day, true, nil},
			{31 * day, true, cluster.ErrExpired},
			{1000 * day, true, cluster.ErrExpired},
		} {
			time.Sleep(row.wait)
			s := openOn(t, folder, memory.New())
			state := connectionOf(s)
			_, err := s.Peer(state)
			wantError(t, "Peer", err, row.peer)
			_, err = s.Identify(state)
			wantError(t, "Identify", err, nil)
			if s.RenewalDue() != row.due {
				t.Errorf("after %v: RenewalDue = %t", row.wait, !row.due)
			}

			certificate, err := s.Issue(s.Self().ID)
			must.NoError(t, err)
			must.NoError(t, s.Install(certificate))
			s.Close() // it would poll for months
		}
	})
}

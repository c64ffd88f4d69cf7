package member

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/test/must"
)

// serving adds a member that serves its port until stop is called.
func serving(t *testing.T, c *clustertest.Cluster, name string, role cluster.Role) (m *member, stop func()) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must.NoError(t, err)
	s := c.Add(name, role)
	c.Change(func(r *cluster.Roster) {
		r.Machines[len(r.Machines)-1].Address = netip.MustParseAddrPort(l.Addr().String())
	})
	m = newMember(&part{folder: s.Folder(), host: daemon.Host{Log: slog.New(slog.DiscardHandler), Emit: func(daemon.Event) {}}}, s)

	ctx, cancel := context.WithCancel(t.Context())
	var server sync.WaitGroup
	server.Go(func() { _ = m.serveOn(ctx, l) })

	stop = func() {
		cancel()
		server.Wait()
	}
	t.Cleanup(stop)

	return m, stop
}

func TestTokenEvictsNoRunningMachine(t *testing.T) {
	c := clustertest.New(t)
	ctx := t.Context()
	director, _ := serving(t, c, "lvs1", cluster.Director)
	old, stop := serving(t, c, "rs1", cluster.Server)
	token, err := director.session.Invite(ctx, []cluster.Role{cluster.Server}, time.Hour)
	must.NoError(t, err)

	candidate := cluster.NewCandidate()
	id := old.session.Self().ID
	join := func(token cluster.Token, want string, final bool) {
		t.Helper()
		_, err := director.admitCandidate(ctx, tls.ConnectionState{}, candidate.Request(token, "rs1", netip.MustParseAddrPort("192.0.2.9:7420"), id))
		if !strings.Contains(fmt.Sprint(err), want) || errors.Is(err, cluster.ErrRefused) != final {
			t.Fatalf("got %v, want %q, final: %t", err, want, final)
		}
	}

	join(cluster.Token{}, "another cluster", true)
	must.NoError(t, old.announce(ctx))
	join(token, "rs1 is running", true)
	stop()
	join(token, "rs1 is running", false)
	must.NoError(t, old.lease.Revoke(ctx))
	join(token, "<nil>", false)
	join(token, "<nil>", false)
}

func TestRevocationSpreadsWithoutEtcd(t *testing.T) {
	c := clustertest.New(t)
	director, stopDirector := serving(t, c, "lvs1", cluster.Director)
	rs1, _ := serving(t, c, "rs1", cluster.Server)
	_, stop := serving(t, c, "rs2", cluster.Server)

	id := c.Add("rs3", cluster.Server).Self().ID
	_, err := director.session.ChangeRosterOffline(func(r *cluster.Roster) error {
		r.Remove(id)
		return nil
	})
	must.NoError(t, err)

	short, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()

	if got := Unconfirmed(short, director.session, id); !slices.Equal(got, []string{"rs1", "rs2"}) {
		t.Errorf("unconfirmed at first: %v", got)
	}

	must.NoError(t, rs1.followRoster(t.Context()))
	stop()
	stopDirector()
	if got := Unconfirmed(t.Context(), director.session, id); !slices.Equal(got, []string{"rs2"}) {
		t.Errorf("unconfirmed at last: %v", got)
	}
}

func TestOnlyForceRemovesWithoutEtcd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		d := c.Director()
		rs1 := c.Add("rs1", cluster.Server).Self()
		rs2 := c.Add("rs2", cluster.Server).Self()

		c.Change(func(r *cluster.Roster) { r.Endpoints = []string{"192.0.2.9:2379"} }) // the store in memory has no voters
		must.NoError(t, Remove(t.Context(), d, rs1))
		c.Server.Down(true)
		if err := Remove(t.Context(), d, rs2); err == nil || len(d.Roster().Revoked) != 1 {
			t.Errorf("got %v, and the revocations %v", err, d.Roster().Revoked)
		}

		skipped, err := ForceRemove(t.Context(), d, rs2)
		if skipped == nil || err != nil || len(d.Roster().Revoked) != 2 {
			t.Errorf("with force: got %v, %v, and the revocations %v", skipped, err, d.Roster().Revoked)
		}
	})
}

func TestOnlyVotersArePeers(t *testing.T) {
	director, server := oldPair(t, 0)
	o := director.voterOptions(0)
	for m, want := range map[*member]bool{director: true, server: false} {
		cs := tls.ConnectionState{PeerCertificates: []*x509.Certificate{m.session.Certificate()}}
		must.NoError(t, o.Admit(cs, false))

		peer := o.Admit(cs, true)
		call := o.Authorize(t.Context(), cs, nil, &pb.MemberAddRequest{})
		if (peer == nil) != want || (call == nil) != want {
			t.Errorf("%s: got %v as a peer, and %v for adding one", m.session.Self().Name, peer, call)
		}
	}
}

type fakeConn struct {
	net.Conn
	host   byte
	closed bool
}

func (c *fakeConn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(192, 0, 2, c.host)} }
func (c *fakeConn) Close() error {
	c.closed = true
	return nil
}

func TestOneAddressCannotFillThePort(t *testing.T) {
	hook := limitPerAddress(2)
	accepts := func(host byte) bool {
		c := &fakeConn{host: host}
		hook(c, http.StateNew)
		if c.closed {
			hook(c, http.StateClosed)
		}
		return !c.closed
	}

	got := []bool{accepts(1), accepts(1), accepts(1), accepts(2)}
	hook(&fakeConn{host: 1}, http.StateClosed)
	got = append(got, accepts(1), accepts(1))
	if !slices.Equal(got, []bool{true, true, false, true, true, false}) {
		t.Errorf("accepted: %v", got)
	}
}

package member

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"time"

	"golang.org/x/net/netutil"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/control"
)

const (
	// Strangers reach the cluster port, so a request is small and must arrive quickly.
	maxRequest     = 8 << 10
	requestTimeout = 5 * time.Second
	maxConnections = 256
	maxPerAddress  = 32
	answerTimeout  = time.Minute
)

// serve serves the cluster port until ctx ends. A connection carries one request, so none outlives a revocation.
func (m *member) serve(ctx context.Context) error {
	l, err := net.Listen("tcp", m.session.Self().Address.String())
	if err != nil {
		return err
	}
	m.setFailure(servingTask, nil)
	return m.serveOn(ctx, l)
}

func (m *member) serveOn(ctx context.Context, l net.Listener) error {
	routes := http.NewServeMux()
	handle(routes, "/v1/join", m.admitCandidate)
	handle(routes, "/v1/roster", m.sendRoster)
	handle(routes, "/v1/renew", m.issue)
	handle(routes, "/v1/etcd-files", m.sendEtcdFiles)
	handle(routes, "/v1/leave", m.letGo)
	handle(routes, "/v1/move", m.letMove)
	handle(routes, "/v1/moved", m.followDirector)
	handle(routes, "/v1/rotation", m.answerStep)
	handle(routes, "/v1/authority", m.sendAuthority)

	server := &http.Server{
		Handler:        routes,
		ReadTimeout:    requestTimeout,
		WriteTimeout:   answerTimeout,
		MaxHeaderBytes: maxRequest,
		BaseContext:    func(net.Listener) context.Context { return ctx },
		ConnContext: func(ctx context.Context, c net.Conn) context.Context {
			return context.WithValue(ctx, connKey{}, c.(*gatedConn).tls)
		},
		ConnState: limitPerAddress(maxPerAddress),
		ErrorLog:  slog.NewLogLogger(m.host.Log.Handler(), slog.LevelDebug),
	}

	server.SetKeepAlivesEnabled(false)
	defer context.AfterFunc(ctx, func() { server.Close() })()

	return server.Serve(gate{netutil.LimitListener(l, maxConnections), m.session})
}

// handle adds a route that takes and returns JSON. Unknown fields are ignored, because the sender may be newer.
func handle[In, Out any](routes *http.ServeMux, path string, do func(context.Context, tls.ConnectionState, In) (Out, error)) {
	routes.HandleFunc("POST "+path, func(w http.ResponseWriter, r *http.Request) {
		var in In
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxRequest)).Decode(&in); err != nil {
			control.Answer(w, http.StatusBadRequest, control.Refuse(http.StatusBadRequest, "expected a request in JSON"))
			return
		}

		ctx, cancel := context.WithTimeout(r.Context(), answerTimeout)
		defer cancel()

		out, err := do(ctx, connOf(ctx).ConnectionState(), in)
		switch {
		case err == nil:
			control.Answer(w, http.StatusOK, out)
		case errors.Is(err, cluster.ErrRefused), errors.Is(err, cluster.ErrStranger), errors.Is(err, cluster.ErrRevoked):
			control.Answer(w, http.StatusForbidden, control.Refuse(http.StatusForbidden, err.Error()))
		default:
			control.Answer(w, http.StatusServiceUnavailable, control.Refuse(http.StatusServiceUnavailable, err.Error()))
		}
	})
}

type connKey struct{}

func connOf(ctx context.Context) *tls.Conn { return ctx.Value(connKey{}).(*tls.Conn) }

// sourceOf returns the address that a handler's request came from.
func sourceOf(ctx context.Context) netip.Addr {
	from, _ := netip.ParseAddrPort(connOf(ctx).RemoteAddr().String())
	return from.Addr().Unmap()
}

// A welcome is the answer to a machine that joins.
type welcome struct {
	cluster.Welcome
	Etcd etcdFiles `json:"etcd,omitzero"`
}

func (m *member) admitCandidate(ctx context.Context, _ tls.ConnectionState, request cluster.JoinRequest) (w welcome, err error) {
	if w.Etcd, err = storedEtcdFiles(m.folder); err != nil {
		return welcome{}, err
	}

	if err = m.checkReplace(ctx, request); err != nil {
		return welcome{}, err
	}

	if w.Welcome, err = m.session.Admit(ctx, request); err != nil {
		return welcome{}, err
	}

	m.host.Emit(daemon.Event{
		State:   "JOINED",
		Subject: request.Name,
		Message: fmt.Sprintf("%s has joined as %s, from %v", request.Name, w.ID, request.Address.Addr()),
	})

	return w, nil
}

// sendRoster returns the signed roster, or nothing if it has the hash that the asker has. A removed
// machine gets it too: that is how it learns to stop.
func (m *member) sendRoster(_ context.Context, cs tls.ConnectionState, have []byte) ([]byte, error) {
	if _, err := m.session.Identify(cs); err != nil && !errors.Is(err, cluster.ErrRevoked) {
		return nil, err
	}

	if roster := m.session.SignedRoster(); string(hashOf(roster)) != string(have) {
		return roster, nil
	}

	return nil, nil
}

func hashOf(data []byte) []byte {
	sum := sha256.Sum256(data)
	return sum[:]
}

func (m *member) issue(_ context.Context, cs tls.ConnectionState, _ control.None) ([]byte, error) {
	peer, err := m.session.Identify(cs)
	if err != nil {
		return nil, err
	}
	return m.session.Issue(peer.ID)
}

func (m *member) sendEtcdFiles(_ context.Context, cs tls.ConnectionState, _ control.None) (etcdFiles, error) {
	if _, err := m.session.Peer(cs); err != nil {
		return etcdFiles{}, err
	}

	if !m.session.Self().Has(cluster.Director) {
		return etcdFiles{}, cluster.ErrNotDirector
	}

	return storedEtcdFiles(m.folder)
}

// letGo removes the machine that asks.
func (m *member) letGo(ctx context.Context, cs tls.ConnectionState, none control.None) (control.None, error) {
	peer, err := m.session.Peer(cs)
	if err == nil {
		err = Remove(ctx, m.session, peer)
	}
	if err == nil {
		m.host.Emit(daemon.Event{State: "LEFT", Subject: peer.Name, Message: peer.Name + " has left the cluster"})
	}

	return none, err
}

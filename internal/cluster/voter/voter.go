// Package voter runs an etcd server inside this process.
//
// etcd opens no port of its own. One TLS listener takes its clients and its peers, and asks the caller about each of
// them, because etcd's listeners don't know which machines the cluster has revoked.
package voter

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"

	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"google.golang.org/protobuf/proto"
)

// ErrRemoved means that etcd stopped by itself, as it does when the cluster has removed this member. It needs an empty
// folder to join again.
var ErrRemoved = errors.New("etcd has removed this machine from its members")

// Options describe one voter.
type Options struct {
	Folder  string         // for etcd's data
	Name    string         // unique among the voters
	Address netip.AddrPort // where it listens, and where peers and clients reach it

	// Peers has all of etcd's members by name, including this one, which must have been added as a learner. It is used
	// only if Folder has no data. Without Peers, the voter starts a new cluster of one.
	Peers map[string]netip.AddrPort
	// Alone drops all other members, and keeps the data. It is the way back from a lost quorum.
	Alone bool

	// TLS returns the listener's settings for one handshake. They must require a client certificate.
	TLS func() (*tls.Config, error)
	// Admit decides about a connection after its handshake, and again at Recheck. raft is true for a peer.
	Admit func(cs tls.ConnectionState, raft bool) error
	// Authorize decides about each request of a client.
	Authorize Authorizer
	// FilterExpiries reports whether some client needs its lease to last the full time: see expiryFilter.
	FilterExpiries func() bool
	// etcd dials its peers with these PEM files. It reads the certificate and the key for each handshake.
	CertFile, KeyFile, CAFile string

	Listener net.Listener // if set, it is used instead of Address, and closed at the end
	Log      *slog.Logger
}

// A Voter is a running etcd server.
type Voter struct {
	etcd    *embed.Etcd
	gate    *gate
	closing atomic.Bool
	stop    func()
	done    chan struct{}
	err     error // set before done is closed
}

// HasData reports whether a voter has run in the folder.
func HasData(folder string) bool { return wal.Exist(filepath.Join(folder, "member", "wal")) }

// Start starts etcd. It does not wait for a quorum. At a first start with Peers, one of them must answer.
func Start(o Options) (*Voter, error) {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}

	l := o.Listener
	if l == nil {
		var err error
		if l, err = net.Listen("tcp", o.Address.String()); err != nil {
			return nil, err
		}
	}

	fresh := !HasData(o.Folder)
	e, err := startEtcd(o)
	if err != nil {
		l.Close()
		if fresh { // a half-made folder would pass for data
			_ = os.RemoveAll(filepath.Join(o.Folder, "member"))
		}
		return nil, fmt.Errorf("start etcd in %s: %w", o.Folder, err)
	}

	v := &Voter{etcd: e, gate: newGate(l, o), done: make(chan struct{})}
	stopServing := serve(e, v.gate, interceptor{o.Authorize, serverData{e.Server}}, &expiryFilter{needed: o.FilterExpiries})
	v.stop = sync.OnceFunc(func() {
		e.Server.HardStop() // Stop would try to hand over, and wait for seconds if no peer answers
		v.gate.close()
		stopServing()
		e.Close()
	})

	go func() {
		<-e.Server.StopNotify()
		if !v.closing.Load() {
			v.err = ErrRemoved
		}
		v.stop()
		close(v.done)
	}()

	return v, nil
}

// startEtcd turns the panic with which etcd reports damaged data into an error.
func startEtcd(o Options) (e *embed.Etcd, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%w: %v", ErrDamaged, r)
		}
	}()

	if err := os.MkdirAll(o.Folder, 0o700); err != nil {
		return nil, err
	}

	if err := CheckDisk(o.Folder); err != nil {
		return nil, err
	}

	if err := checkDatabase(filepath.Join(o.Folder, "member", "snap", "db")); err != nil {
		return nil, err
	}

	e, err = embed.StartEtcd(configure(o))
	if slices.ContainsFunc(logDamage, func(kind error) bool { return errors.Is(err, kind) }) {
		err = fmt.Errorf("%w: %w", ErrDamaged, err)
	}

	return e, err
}

// logDamage has the errors with which etcd reports a damaged log.
var logDamage = []error{wal.ErrCRCMismatch, wal.ErrMetadataConflict, wal.ErrSnapshotMismatch, wal.ErrSnapshotNotFound, proto.Error, syscall.EIO}

// ErrDamaged means that etcd can't read its data. The member must be removed, and added again with an empty folder.
var ErrDamaged = errors.New("its data is damaged")

// ErrFull means that the disk has too little room for a voter.
var ErrFull = errors.New("the disk is full")

// Ready returns a channel that is closed once the voter has been part of a quorum.
func (v *Voter) Ready() <-chan struct{} { return v.etcd.Server.ReadyNotify() }

// Done returns a channel that is closed when the voter has stopped, and has let go of its port and folder.
func (v *Voter) Done() <-chan struct{} { return v.done }

// Err waits for Done. It returns ErrRemoved, or nil after Close.
func (v *Voter) Err() error {
	<-v.done
	return v.err
}

// Leads reports whether this voter is etcd's leader.
func (v *Voter) Leads() bool { return v.etcd.Server.Leader() == v.etcd.Server.MemberID() }

// Recheck closes the connections that Admit refuses.
func (v *Voter) Recheck() { v.gate.recheck() }

// HandOver passes the leadership on, if this voter has it. That saves the others an election when it stops.
func (v *Voter) HandOver(ctx context.Context) error {
	result := make(chan error, 1)
	go func() { result <- v.etcd.Server.TryTransferLeadershipOnShutdown() }()

	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Close stops the voter at once. Its data stays.
func (v *Voter) Close() {
	v.closing.Store(true)
	v.stop()
	<-v.done
}

// Package etcd implements store.Store with etcd 3.4 or later.
//
// It uses etcd's gRPC API with one connection for each endpoint. etcd's own client spreads requests over all endpoints,
// so every third one would hang while a member is frozen.
package etcd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"

	"github.com/drover-lvs/drover/internal/cluster/store"
)

// maxResponse bounds the memory that a voter can make a client use.
const maxResponse = 32 << 20

// Options say how to reach etcd.
type Options struct {
	// Endpoints returns the members as HOST:PORT, the nearest first. It is called for each request.
	Endpoints func() []string
	// TLS returns the settings for a new connection. If it is nil, connections are not encrypted.
	TLS func() (*tls.Config, error)
	// Prefix is put before every key. Callers don't see it.
	Prefix string
	// Owner marks the leases that this client grants: see OwnsLease.
	Owner string
}

// A Client is a store.Store. It also manages etcd's members.
type Client struct {
	options Options

	mu     sync.Mutex
	conns  map[string]*grpc.ClientConn
	best   contact // the endpoint that last proved a quorum
	closed bool
}

var _ store.Store = (*Client)(nil)

// Dial returns a client. It connects at the first request.
func Dial(o Options) *Client {
	return &Client{options: o, conns: map[string]*grpc.ClientConn{}}
}

// Close closes all connections. Later requests return store.ErrUnavailable, so leases run out.
func (c *Client) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.closed = true
	for _, conn := range c.conns {
		conn.Close()
	}

	clear(c.conns)
}

// endpoints returns a connection to each endpoint, the best first. It closes those to former endpoints.
func (c *Client) endpoints() ([]*grpc.ClientConn, error) {
	addresses := c.options.Endpoints()

	c.mu.Lock()
	defer c.mu.Unlock()

	for address, conn := range c.conns {
		if !slices.Contains(addresses, address) {
			conn.Close()
			delete(c.conns, address)
		}
	}

	var conns []*grpc.ClientConn
	failure := errors.New("no voter is known")
	for _, address := range addresses {
		conn, err := c.connect(address)
		switch {
		case err != nil:
			failure = err
		case conn == c.best.conn:
			conns = slices.Insert(conns, 0, conn)
		default:
			conns = append(conns, conn)
		}
	}

	if len(conns) == 0 {
		return nil, failure
	}

	return conns, nil
}

func (c *Client) connect(address string) (*grpc.ClientConn, error) {
	if c.closed {
		return nil, net.ErrClosed
	}

	if conn := c.conns[address]; conn != nil {
		return conn, nil
	}

	security := insecure.NewCredentials()
	if c.options.TLS != nil {
		security = freshTLS{credentials.NewTLS(nil), c.options.TLS}
	}

	conn, err := grpc.NewClient("passthrough:///"+address,
		grpc.WithTransportCredentials(security),
		grpc.WithNoProxy(),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxResponse)),
		// The timeout is also TCP_USER_TIMEOUT, so no connection sits in a long backoff after a partition.
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 5 * time.Second}),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff: backoff.Config{
				BaseDelay:  100 * time.Millisecond,
				Multiplier: 1.6,
				Jitter:     0.2,
				MaxDelay:   time.Second,
			},
			MinConnectTimeout: 3 * time.Second,
		}))
	if err != nil {
		return nil, fmt.Errorf("endpoint %q: %w", address, err)
	}

	c.conns[address] = conn
	return conn, nil
}

// freshTLS asks for the settings at each handshake, so that a renewed certificate needs no restart.
type freshTLS struct {
	credentials.TransportCredentials
	config func() (*tls.Config, error)
}

func (f freshTLS) ClientHandshake(ctx context.Context, authority string, conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	config, err := f.config()
	if err != nil {
		return nil, nil, err
	}
	return credentials.NewTLS(config).ClientHandshake(ctx, authority, conn)
}

func (f freshTLS) Clone() credentials.TransportCredentials { return f }

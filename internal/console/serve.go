package console

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/drover-lvs/drover/internal/net/control"
)

const upkeepInterval = 2 * time.Second

// Serve serves browsers on l, and local commands on the console's Unix socket, until ctx ends.
func (c *Console) Serve(ctx context.Context, l net.Listener) error {
	c.options.Log.Info("The console is listening", "address", l.Addr().String())
	if s := c.setupInfo(); s.Token != "" {
		c.options.Log.Info("There are no users yet: open the console and enter this set-up token", "token", s.Token)
	}

	server := c.server()
	all, ctx := errgroup.WithContext(ctx)
	all.Go(func() error {
		return control.Serve(ctx, c.shell, control.Gate{Routes: c.shellRoutes(), Record: c.record}.Handler())
	})

	all.Go(func() error {
		c.learnVIPs(ctx)
		c.learnServiceVIPs(ctx)
		return server.ServeTLS(l, "", "")
	})

	all.Go(func() error {
		c.followShared(ctx)
		return nil
	})

	all.Go(func() error {
		c.followDirectory(ctx)
		return nil
	})

	all.Go(func() error {
		c.upkeep(ctx)
		return server.Close()
	})

	if err := all.Wait(); !errors.Is(err, http.ErrServerClosed) {
		return err
	}

	return nil
}

func (c *Console) server() *http.Server {
	return &http.Server{
		Handler: c.handler(),
		TLSConfig: &tls.Config{
			MinVersion: tls.VersionTLS12,
			CipherSuites: []uint16{ // for TLS 1.2: no CBC (RFC 9325, Section 4.2)
				tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
				tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
			},
			GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
				return c.certificate.current.Load(), nil
			},
		},
		HTTP2: &http.HTTP2Config{
			MaxConcurrentStreams:          requestsPerUser,
			MaxReadFrameSize:              16 << 10,
			MaxReceiveBufferPerConnection: 128 << 10,
			WriteByteTimeout:              time.Minute,
		},
		ReadHeaderTimeout: 10 * time.Second,
		ReadTimeout:       time.Minute,
		WriteTimeout:      time.Minute,
		IdleTimeout:       time.Minute,
		MaxHeaderBytes:    32 << 10,
		ErrorLog:          slog.NewLogLogger(c.options.Log.Handler(), slog.LevelDebug), // anybody can fail a handshake
		ConnContext: func(ctx context.Context, conn net.Conn) context.Context {
			return context.WithValue(ctx, connKey{}, tcpOf(conn))
		},
		ConnState: func(conn net.Conn, state http.ConnState) {
			tcp := tcpOf(conn)
			if state == http.StateClosed {
				c.connections.closed(tcp)
			} else if state == http.StateNew && (c.onVIP(tcp) || !c.connections.admit(tcp)) {
				tcp.Close()
			}
		},
	}
}

// tcpOf returns the TCP connection below TLS. Unlike the TLS connection, it closes without waiting for the client.
func tcpOf(conn net.Conn) net.Conn { return conn.(*tls.Conn).NetConn() }

// upkeep periodically reloads the TLS certificate and the directory's settings, reports the
// directory's faults, fetches the director's VIPs, and drops expired sessions and counts of failed
// logins. It runs until ctx ends.
func (c *Console) upkeep(ctx context.Context) {
	defer c.sessions.save()

	faulty := false
	services := time.Tick(serviceVIPsInterval)
	for tick, save := time.Tick(upkeepInterval), time.Tick(activitySaved); ; {
		select {
		case <-ctx.Done():
			return
		case <-save:
			c.sessions.save()
		case <-services:
			c.learnServiceVIPs(ctx)
			continue
		case <-tick:
		}

		_ = c.certificate.refresh(c.now()) // it fails only while there is no certificate at all
		_ = c.directory.Reload()           // it logs a faulty file
		c.limits.sweep(c.now())
		c.sessions.end(func(s *session) bool { return !c.alive(s) })
		faulty = c.reportDirectory(ctx, faulty)
		c.learnVIPs(ctx)
	}
}

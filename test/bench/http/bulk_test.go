//go:build bench

package http

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
)

const (
	bulkPort   = 5001
	bulkBuffer = 128 << 10 // bytes of one read or write
)

func upload(ctx context.Context, r *row, seconds int) (gbits float64, failed int, err error) {
	client, server, err := r.connect(ctx)
	if err == nil {
		gbits, err = pour(server, client, seconds)
	}
	return gbits, 0, err
}

func download(ctx context.Context, r *row, seconds int) (gbits float64, failed int, err error) {
	client, server, err := r.connect(ctx)
	if err == nil {
		gbits, err = pour(client, server, seconds)
	}
	return gbits, 0, err
}

// connect returns both ends of a TCP connection through the balancer.
func (r *row) connect(ctx context.Context) (client, server net.Conn, err error) {
	var listener *net.TCPListener
	err = r.cluster.Do(lab.Servers[0], func() (err error) {
		listener, err = net.ListenTCP("tcp4", &net.TCPAddr{Port: bulkPort})
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	defer listener.Close()

	dialer := net.Dialer{Deadline: time.Now().Add(20 * time.Second)}
	if err := listener.SetDeadline(dialer.Deadline); err != nil {
		return nil, nil, err
	}

	err = r.cluster.Do(lab.Client, func() (err error) {
		client, err = dialer.DialContext(ctx, "tcp4", netip.AddrPortFrom(r.asked, bulkPort).String())
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	if server, err = listener.Accept(); err != nil {
		return nil, nil, errors.Join(err, client.Close())
	}

	return client, server, nil
}

// pour sends for so many seconds, closes both ends, and gives the Gbit/s that arrived.
func pour(to, from net.Conn, seconds int) (float64, error) {
	defer to.Close()
	defer from.Close()

	go func() {
		for buffer := make([]byte, bulkBuffer); ; {
			if _, err := from.Write(buffer); err != nil {
				return
			}
		}
	}()

	begin := time.Now()
	buffer := make([]byte, bulkBuffer)
	bytes := 0
	err := to.SetDeadline(begin.Add(time.Duration(seconds) * time.Second))
	for n := 0; err == nil; bytes += n {
		n, err = to.Read(buffer)
	}
	if bytes == 0 || !errors.Is(err, os.ErrDeadlineExceeded) {
		return 0, fmt.Errorf("after %d bytes: %w", bytes, err)
	}

	return 8e-9 * float64(bytes) / time.Since(begin).Seconds(), nil
}

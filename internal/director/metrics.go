package director

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// ErrMetricsAddress means that Options.Metrics is not a loopback HOST:PORT.
var ErrMetricsAddress = errors.New("expected HOST:PORT with a loopback address, such as 127.0.0.1:9650")

func checkMetricsAddress(address string) error {
	host, port, err := net.SplitHostPort(address)
	if err == nil {
		_, err = net.LookupPort("tcp", port)
	}

	if ip := net.ParseIP(host); err != nil || (host != "localhost" && (ip == nil || !ip.IsLoopback())) {
		return fmt.Errorf("%q: %w", address, ErrMetricsAddress)
	}

	return nil
}

// A metricsPart serves Prometheus metrics on a loopback address. It is not vital: the director runs without the port.
type metricsPart struct {
	host    daemon.DirectorHost
	address string
	handler http.Handler
	port    daemon.MetricsPort
}

// Set does nothing: a new address takes effect at the next start.
func (*metricsPart) Set(*config.Config) {}

func (p *metricsPart) Run(ctx context.Context) error {
	p.port.Serve(ctx, p.address, p.handler, p.host.Log, func(reason string) {
		p.host.Emit(status.Event{
			Kind:    status.KindPart,
			State:   "FAILED",
			Level:   slog.LevelError,
			Part:    "metrics",
			Message: "Part metrics has failed",
			Reason:  reason,
		})
	})

	return nil
}

func (p *metricsPart) Status() any {
	if f := p.port.Failure(); f != nil {
		return f
	}
	return nil
}

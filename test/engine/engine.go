// Package engine lets the proxy's tests run with either HTTP engine. DROVER_TEST_ENGINE=standard chooses net/http.
package engine

import (
	"log/slog"
	"net"
	"os"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/front"
	"github.com/drover-lvs/drover/internal/proxy/message"
)

// IsStandard reports whether the tests are to use net/http.
func IsStandard() bool { return os.Getenv("DROVER_TEST_ENGINE") == "standard" }

// An Opener is a forward.Handler.
type Opener interface {
	Open(listener string, socket net.Conn) message.Handler
}

// Serve answers the connections of l as those of a configured address, until stop is called or the test ends.
func Serve(t testing.TB, l net.Listener, h Opener, address string) (stop func()) {
	s := front.Settings{
		Open:          func(socket net.Conn) message.Handler { return h.Open(address, socket) },
		MaxHeader:     1 << 20,
		HeaderTimeout: 24 * time.Hour,
		IdleTimeout:   24 * time.Hour,
		Log:           slog.Default(),
	}

	var e front.Engine = front.New(s)
	if IsStandard() {
		e = front.NewStandard(s)
	}

	e.Start(l)
	stop = func() {
		l.Close()
		e.Close()
	}
	t.Cleanup(stop)

	return stop
}

package daemon

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/test/must"
)

// A panicky part panics in one of its methods.
type panicky struct{ in atomic.Value }

func (p *panicky) enter(method string) {
	if p.in.Load() == method {
		panic("oh")
	}
}

func (p *panicky) Set(*config.Config) { p.enter("Set") }

func (*panicky) Run(ctx context.Context) error {
	<-ctx.Done()
	return nil
}

func (p *panicky) Status() any {
	p.enter("Status")
	return status.Section(func(s *status.Snapshot) {
		p.enter("Section")
		s.Verdict.Level = status.OK
	})
}

// TestPanics: a panic marks the part as failed and causes one event. The part recovers when the method works again.
func TestPanics(t *testing.T) {
	t.Parallel()

	for _, method := range []string{"Set", "Status", "Section"} {
		synctest.Test(t, func(t *testing.T) {
			s := newStage()
			p := Add(s.Director, "verdict", &panicky{})
			p.in.Store(method)
			defer s.start(t)()

			reloadAndLook := func() *status.Snapshot {
				must.NoError(t, s.Reload(t.Context(), status.Cause{}))
				snapshot, err := s.Snapshot(t.Context())
				must.NoError(t, err)
				return snapshot
			}

			for range 3 {
				got := reloadAndLook()
				if part := got.Parts[0]; part.State != "failed" || part.Error != method+" panicked: oh" {
					t.Errorf("%s: the part is %+v", method, part)
				}
				if method != "Set" && got.Verdict.Level != status.Warning {
					t.Errorf("%s: the verdict is %+v", method, got.Verdict)
				}
			}

			events, _ := s.Events(t.Context(), 0, false)
			if n := strings.Count(fmt.Sprint(events), "Part verdict has failed"); n != 1 {
				t.Errorf("%s: %d events about the panic, want 1", method, n)
			}

			p.in.Store("")
			if part := reloadAndLook().Parts[0]; part.State != "running" {
				t.Errorf("%s: afterwards the part is %+v", method, part)
			}
		})
	}
}

// TestMetricsPortTaken: an agent reports a port that is taken, and serves it once it is free.
func TestMetricsPortTaken(t *testing.T) {
	t.Parallel()

	other, err := net.Listen("tcp", "127.0.0.3:0") // on 127.0.0.1, another test could take the port once it is free
	must.NoError(t, err)
	defer other.Close()

	r := newTrial(t, "agent {\n metrics_address "+other.Addr().String()+"\n}\n")
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	ended := make(chan error)
	go func() { ended <- r.Run(ctx) }()
	defer func() {
		cancel()
		if err := <-ended; err != nil {
			t.Errorf("the agent ended with %v", err)
		}
	}()

	events := r.Events(ctx, 0, true)
	if len(events) == 0 || !strings.Contains(events[0].Message, "address already in use") {
		t.Fatalf("events: %+v", events)
	}

	await := func(what string, ok func() bool) {
		t.Helper()
		for ; !ok(); time.Sleep(10 * time.Millisecond) {
			if ctx.Err() != nil {
				t.Fatalf("waiting for %s: the part is %+v", what, r.Snapshot().Parts[0])
			}
		}
	}

	await("its failure", func() bool { return r.Snapshot().Parts[0].State == "failed" })
	other.Close()

	await("the metrics", func() bool { // the part counts as running before it listens
		response, err := http.Get("http://" + other.Addr().String() + "/metrics")
		return err == nil && response.Body.Close() == nil
	})

	await("its recovery", func() bool { return r.Snapshot().Parts[0].State == "running" })
}

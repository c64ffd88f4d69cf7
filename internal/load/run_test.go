package load

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

// A pipes is a listener without sockets, so that a test can run on synctest's clock.
type pipes struct {
	conns chan net.Conn
	once  sync.Once
}

func (p *pipes) Accept() (net.Conn, error) {
	if conn, open := <-p.conns; open {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (p *pipes) Close() error {
	p.once.Do(func() { close(p.conns) })
	return nil
}
func (p *pipes) Addr() net.Addr { return &net.TCPAddr{} }

// runAgainst runs a test against a handler. Call it inside synctest.Test.
func runAgainst(ctx context.Context, t *testing.T, o Options, handler http.HandlerFunc) *Result {
	t.Helper()

	listener := &pipes{conns: make(chan net.Conn)}
	server := &http.Server{Handler: handler}
	go func() { _ = server.Serve(listener) }()
	defer time.Sleep(time.Hour) // handlers end
	defer server.Close()

	o.URL = "http://site.example/page"
	o.Dial = func(_ context.Context, _, address string) (net.Conn, error) {
		if address != "site.example:80" {
			t.Errorf("connected to %s", address)
			return nil, errors.New("wrong address")
		}

		near, far := net.Pipe()
		listener.conns <- far
		return near, nil
	}

	r, err := Run(ctx, o)
	if err != nil {
		t.Fatal(err)
	}

	return r
}

func taking(d time.Duration) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		time.Sleep(d)
		fmt.Fprint(w, "hello")
	}
}

func causes(r *Result) map[Cause]uint64 {
	counts := map[Cause]uint64{}
	for _, f := range r.Errors {
		counts[f.Cause] = f.Count
	}
	return counts
}

func TestSteadyLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const d = 30 * time.Millisecond
		var progress []uint64

		o := Options{Rate: 40, Duration: 2500 * time.Millisecond, Progress: func(p Progress) { progress = append(progress, p.Requests) }}
		start := time.Now()
		same := Percentiles{d, d, d, d, d, d, d, d, d}
		want := &Result{
			Started: start, Rate: 40, Duration: o.Duration, Requests: 100, Succeeded: 100, Throughput: 40, Bytes: 500, Connections: 100,
			PeakConnections: 2, MaxConnections: 1000, Latency: same, Response: same, Statuses: map[int]uint64{200: 100},
			Errors: []Failure{}, Servers: []Share{}, Seconds: []Second{{40, 0, d, d, d}, {40, 0, d, d, d}, {20, 0, d, d, d}},
		}

		if diff := cmp.Diff(want, runAgainst(t.Context(), t, o, taking(d))); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
		if diff := cmp.Diff([]uint64{39, 79}, progress); diff != "" {
			t.Errorf("progress (-want +got):\n%s", diff)
		}
	})
}

func TestKeepAliveIsOffByDefault(t *testing.T) {
	for keepAlive, want := range map[bool]uint64{false: 20, true: 1} {
		synctest.Test(t, func(t *testing.T) {
			r := runAgainst(t.Context(), t, Options{Rate: 20, Duration: time.Second, KeepAlive: keepAlive}, taking(time.Millisecond))
			if r.Connections != want || r.Succeeded != 20 {
				t.Errorf("keep-alive %v: %d answers on %d connections, want 20 on %d",
					keepAlive, r.Succeeded, r.Connections, want)
			}
		})
	}
}

// A server stalls for 2 of 4 seconds. Only ten requests see that, but the others were due meanwhile.
func TestStallIsBoundedAndNotHidden(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		r := runAgainst(t.Context(), t, Options{Rate: 100, Duration: 4 * time.Second, Connections: 10}, func(http.ResponseWriter, *http.Request) {
			if time.Since(start) > time.Second {
				time.Sleep(time.Until(start.Add(3 * time.Second)))
			}
		})
		if r.Succeeded != 400 || r.PeakConnections != 10 {
			t.Errorf("%d answers, %d in flight; want 400 and 10", r.Succeeded, r.PeakConnections)
		}
		if r.Response.P95 > time.Millisecond || r.Latency.P95.Round(100*time.Millisecond) != 1800*time.Millisecond {
			t.Errorf("p95 is %v from sending and %v from when due; want 0 and 1.8s", r.Response.P95, r.Latency.P95)
		}
	})
}

func TestSilentServerEndsInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var end time.Duration
		o := Options{Rate: 50, Duration: 2 * time.Second, Timeout: time.Second, Connections: 2, Each: func(s Sample) { end = max(end, s.Due+s.Latency) }}
		r := runAgainst(t.Context(), t, o, taking(time.Minute))
		if diff := cmp.Diff(map[Cause]uint64{Timeout: 6, NotSent: 94}, causes(r)); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
		if r.Interrupted || r.Latency.P50 < time.Second || end > 4*time.Second || r.Seconds[0].Failed+r.Seconds[1].Failed != 100 {
			t.Errorf("ended after %v with %+v", end, r)
		}
	})
}

func TestEndlessBodyTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := runAgainst(t.Context(), t, Options{Rate: 1, Duration: time.Second, Timeout: time.Second}, func(w http.ResponseWriter, _ *http.Request) {
			for chunk := make([]byte, 1<<16); ; time.Sleep(30 * time.Millisecond) {
				if _, err := w.Write(chunk); err != nil {
					return
				}
			}
		})
		if r.Count(Timeout) != 1 || r.Bytes < 2<<20 {
			t.Errorf("%d bytes and %v; want 2 MiB and a timeout", r.Bytes, r.Errors)
		}
	})
}

func TestInterruptKeepsWhatWasMeasured(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(2050*time.Millisecond, cancel)

		r := runAgainst(ctx, t, Options{Rate: 10, Duration: time.Minute}, taking(time.Second))
		got := []any{r.Interrupted, r.Duration, r.Succeeded, r.Failed, r.Unfinished}
		if diff := cmp.Diff([]any{true, 2050 * time.Millisecond, uint64(11), uint64(0), uint64(10)}, got); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	})
}

func TestRequestIsAsAsked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := Options{Rate: 1, Duration: time.Second, Method: "PUT", Body: []byte("a=1"), Header: http.Header{"Host": {"shop.example"}, "User-Agent": {"test"}}}
		var got string
		runAgainst(t.Context(), t, o, func(_ http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			got = fmt.Sprint(r.Method, " ", r.Host, r.URL, " ", r.Header, " ", string(body))
		})

		if want := "PUT shop.example/page map[Connection:[close] Content-Length:[3] User-Agent:[test]] a=1"; got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	})
}

// runAgainst fails the test if the load goes to another address.
func TestStaysOnItsHost(t *testing.T) {
	t.Setenv("HTTP_PROXY", "http://proxy.example:3128")
	synctest.Test(t, func(t *testing.T) {
		r := runAgainst(t.Context(), t, Options{Rate: 2, Duration: time.Second}, func(w http.ResponseWriter, r *http.Request) {
			http.Redirect(w, r, "http://other.example/", http.StatusFound)
		})
		if r.Statuses[302] != 2 || r.Redirect != "http://other.example/" {
			t.Errorf("statuses %v, redirect %q", r.Statuses, r.Redirect)
		}
	})
}

func TestSharesByHeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var n atomic.Int32
		r := runAgainst(t.Context(), t, Options{Rate: 8, Duration: time.Second, ServerHeader: "x-server"}, func(w http.ResponseWriter, _ *http.Request) {
			i := n.Add(1) % 4
			w.Header().Set("X-Server", []string{"a", "a", "b\u009b", ""}[i])
			time.Sleep([]time.Duration{10, 10, 50, 1}[i] * time.Millisecond)
			w.WriteHeader([]int{200, 404, 200, 503}[i])
		})

		var got []string
		for _, s := range r.Servers {
			got = append(got, fmt.Sprint(s.Server, " ", s.Count, s.Share, s.Latency.P99))
		}

		if diff := cmp.Diff([]string{"(no header) 2 0.25 0s", "a 4 0.5 10ms", "b? 2 0.25 50ms"}, got); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
		if r.Count(Status4xx) != 2 || r.Count(Status5xx) != 2 || r.Latency.Min != 10*time.Millisecond {
			t.Errorf("errors %v, least latency %v", r.Errors, r.Latency.Min)
		}
	})
}

func TestTallyIsBounded(t *testing.T) {
	o := Options{Rate: MaxRate, Duration: MaxDuration, ServerHeader: "X-Request-Id"}.withDefaults()
	sum := newTally(&o, newSchedule(t.Context(), &o))
	for i := range 1000 {
		sum.add(Sample{Status: 200, Server: fmt.Sprint(i, strings.Repeat("x", 1000))})
	}

	r := sum.result(&transport{})
	if len(r.Servers) != maxServers+1 || len(r.Servers[1].Server) != maxText || len(sum.open) > 0 {
		t.Errorf("%d servers, the first named %s; %d open seconds", len(r.Servers), r.Servers[1].Server, len(sum.open))
	}
	if r.Requests != 3600*MaxRate || r.Count(NotSent) != r.Requests-1000 || len(r.Seconds) != 3600 {
		t.Errorf("%d requests in %d seconds, with %v", r.Requests, len(r.Seconds), r.Errors)
	}
}

func TestPercentilesAreCloseAndReal(t *testing.T) {
	var h histogram
	for i := range 990 {
		h.add(time.Duration(i+1)*time.Microsecond, 1)
	}

	h.add(time.Second, 10)
	p := h.percentiles()
	for want, got := range map[time.Duration]time.Duration{500e3: p.P50, 750e3: p.P75, 900e3: p.P90, 950e3: p.P95, 990e3: p.P99, 1e9: p.P999} {
		if got < want || got > want+want/200 {
			t.Errorf("got %v, want %v or 0.5 %% more", got, want)
		}
	}
}

// net/http repeats a GET if a reused connection closes, which would hide a server that drops requests.
func TestResentRequestsAreCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var seen atomic.Int32
		r := runAgainst(t.Context(), t, Options{Rate: 3, Duration: time.Second, KeepAlive: true}, func(http.ResponseWriter, *http.Request) {
			if seen.Add(1) == 2 {
				panic(http.ErrAbortHandler)
			}
		})
		if r.Succeeded != 3 || r.Resent != 1 {
			t.Errorf("%d succeeded and %d were sent again, want 3 and 1", r.Succeeded, r.Resent)
		}
	})
}

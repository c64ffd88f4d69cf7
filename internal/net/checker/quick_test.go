package checker

import (
	"context"
	"fmt"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

// TestQuickProbe plays a server's answers in order, the first for the probe that measures. A line of want is a connect
// with its time and timeout, or a change.
func TestQuickProbe(t *testing.T) {
	const a, r, s, i = Accepted, Refused, Silent, Inconclusive
	for _, row := range []struct {
		name      string
		untrusted bool
		trip      time.Duration
		reports   []int // ms
		answers   []Outcome
		want      []string
	}{
		{name: "idle", answers: []Outcome{a}, want: []string{"0s 1s"}},
		{name: "healthy", reports: []int{1000}, answers: []Outcome{a, a}, want: []string{"0s 1s", "1s 200ms"}},
		{
			name: "killed, and started again", reports: []int{1000, 1100}, answers: []Outcome{a, r, r, a},
			want: []string{"0s 1s", "1s 200ms", "1s refused", "1.5s 1s", "2s 1s", "2s "},
		},
		{
			name: "power cut", reports: []int{1000}, answers: []Outcome{a, s, s, s, a},
			want: []string{"0s 1s", "1s 200ms", "1.2s 200ms", "1.4s silent", "1.7s 1s", "2.7s 1s", "2.7s "},
		},
		{name: "one lost SYN", reports: []int{1000}, answers: []Outcome{a, s, a}, want: []string{"0s 1s", "1s 200ms", "1.2s 200ms"}},
		{
			name: "a stall starts the count again", reports: []int{1000}, answers: []Outcome{a, s, i, s, a},
			want: []string{"0s 1s", "1s 200ms", "1.2s 200ms", "1.4s 200ms", "1.6s 200ms"},
		},
		{
			name: "many reports, and none is lost", reports: []int{1000, 1010, 1020, 1190, 1210}, answers: []Outcome{a, a, a, a},
			want: []string{"0s 1s", "1s 200ms", "1.2s 200ms", "1.4s 200ms"},
		},
		{
			name: "far away", trip: 300 * time.Millisecond, reports: []int{1000}, answers: []Outcome{a, a},
			want: []string{"0s 1s", "1s 600ms"},
		},
		{name: "down without a report", answers: []Outcome{r, a}, want: []string{"0s 1s", "10s 1s"}},
		{
			name: "it listens on the VIP alone", untrusted: true, reports: []int{1000}, answers: []Outcome{r, r, r},
			want: []string{"0s 1s", "1s 1s", "11s 1s"},
		},
		{
			name: "no check, but it has accepted", untrusted: true, reports: []int{1000}, answers: []Outcome{a, r, a},
			want: []string{"0s 1s", "1s 200ms", "1s refused", "1.5s 1s", "1.5s "},
		},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var (
					mu  sync.Mutex
					got []string
					q   *QuickProbe
				)

				start := time.Now()
				answers := row.answers
				note := func(what any) { got = append(got, fmt.Sprintf("%v %v", time.Since(start), what)) }

				mu.Lock()
				q = NewQuickProbe(Endpoint{}, !row.untrusted, func(_ context.Context, _ Endpoint, timeout time.Duration) (Outcome, string) {
					mu.Lock()
					note(timeout)

					o := Accepted
					if len(answers) > 0 {
						o = answers[0]
						answers = answers[1:]
					}
					mu.Unlock()

					time.Sleep(map[Outcome]time.Duration{Silent: timeout, Accepted: row.trip}[o])
					return o, "why"
				}, func() {
					mu.Lock()
					defer mu.Unlock()

					failure, _ := q.Failure()
					note(failure)
				})
				mu.Unlock()

				for _, at := range row.reports {
					time.Sleep(time.Duration(at)*time.Millisecond - time.Since(start))
					q.Suspect()
				}

				time.Sleep(15 * time.Second)
				q.Close()

				mu.Lock()
				defer mu.Unlock()

				if diff := cmp.Diff(row.want, got); diff != "" {
					t.Errorf("(-want +got):\n%s", diff)
				}
			})
		})
	}
}

func TestQuickConnect(t *testing.T) {
	t.Parallel()
	need.Root(t) // some kernels let only root attach a filter to a TCP socket

	r := New(func(Report) {})
	defer r.Close()

	var plain net.ListenConfig
	plain.SetMultipathTCP(false) // it takes no filter
	l, err := plain.Listen(t.Context(), "tcp", "127.0.0.1:0")
	must.NoError(t, err)
	defer l.Close()

	raw, err := l.(*net.TCPListener).SyscallConn()
	must.NoError(t, err)

	change := func(f func(fd int) error) {
		t.Helper()
		var failed error
		if err := raw.Control(func(fd uintptr) { failed = f(int(fd)) }); err != nil || failed != nil {
			t.Fatal(err, failed)
		}
	}

	to := Endpoint{Addr: l.Addr().(*net.TCPAddr).AddrPort()}
	wants := func(timeout time.Duration, want string) {
		t.Helper()

		outcome := Inconclusive
		why := ""
		for deadline := time.Now().Add(time.Minute); outcome == Inconclusive && time.Now().Before(deadline); {
			outcome, why = r.Connect(t.Context(), to, timeout)
		}

		if got := fmt.Sprintf("%s: %s", outcome, why); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}

	wants(time.Minute, "accepted: ")
	dropAll := []unix.SockFilter{{Code: unix.BPF_RET | unix.BPF_K}}
	change(func(fd int) error {
		return unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: 1, Filter: &dropAll[0]})
	})
	wants(30*time.Millisecond, "silent: no answer in 30ms")
	change(func(fd int) error { return unix.Shutdown(fd, unix.SHUT_RD) })
	wants(time.Minute, "refused: connection refused")
}

// A server such as sshd or a mail server counts each connection that says nothing against its client.
func TestQuickConnectIsNotAccepted(t *testing.T) {
	t.Parallel()

	r := New(func(Report) {})
	defer r.Close()

	accepted := func() bool {
		l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
		must.NoError(t, err)
		defer l.Close()

		if outcome, why := r.Connect(t.Context(), Endpoint{Addr: l.Addr().(*net.TCPAddr).AddrPort()}, time.Minute); outcome != Accepted {
			t.Fatal(outcome, why)
		}

		client, err := net.Dial("tcp", l.Addr().String())
		must.NoError(t, err)
		defer client.Close()

		first, err := l.Accept()
		must.NoError(t, err)
		defer first.Close()

		return first.RemoteAddr().String() != client.LocalAddr().String()
	}

	for range 5 { // a stalled machine completes the handshake
		if !accepted() {
			return
		}
	}

	t.Error("the server's program got the probe's connection")
}

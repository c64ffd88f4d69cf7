//go:build bench

package logins

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/system"
)

func TestMain(m *testing.M) { system.Main(m) }

// guessers each have an address and try twice a second: enough of them that no limit gives the console a rest.
const guessers = 200

type bench struct {
	*system.Cluster
	t             *testing.T
	tried, hashed atomic.Int64
}

// figures are in microseconds: the median of each round.
type figures struct{ checks, packets rounds.Values }

func TestBench(t *testing.T) {
	options, err := rounds.FromEnvironment(9)
	must.NoError(t, err)

	b := &bench{Cluster: system.NewCluster(t, lab.Config{Console: true, Family: lab.V4}), t: t}
	var quiet, flooded figures
	for range options.Rounds {
		b.measure(&quiet)
		stop := b.flood()
		b.measure(&flooded)
		stop()
	}

	table := rounds.Table{Title: "A flood of logins", Columns: []string{"", "quiet, µs", "flooded, µs", "ratio"}}
	row := func(name string, quiet, flooded rounds.Values) {
		table.Row(map[string]any{name: flooded.Over(quiet)}, name, quiet.Text(0), flooded.Text(0), flooded.Over(quiet).Text(2))
	}
	row("health check", quiet.checks, flooded.checks)
	row("request by the VIP", quiet.packets, flooded.packets)
	table.Note("%d logins were answered, %d of them after a hash.", b.tried.Load(), b.hashed.Load())
	if err := table.Print(os.Stdout); err != nil || b.hashed.Load() == 0 {
		t.Fatal("nothing was measured: ", err)
	}
}

// client connects from a node of the lab.
func (b *bench) client(node string, from net.IP) *http.Client {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: from}}
	return &http.Client{Transport: &http.Transport{
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
		DialContext: func(_ context.Context, network, address string) (conn net.Conn, err error) {
			err = b.Do(node, func() error {
				conn, err = dialer.Dial(network, address)
				return err
			})
			return conn, err
		},
	}}
}

func (b *bench) flood() (stop func()) {
	ctx, cancel := context.WithCancel(b.t.Context())
	var all sync.WaitGroup
	for i := range guessers {
		time.Sleep(time.Second / 2 / guessers)
		all.Go(func() {
			client := b.client(lab.Director, net.IPv4(127, 0, 1, byte(1+i)))
			defer client.CloseIdleConnections()

			for ; ctx.Err() == nil; time.Sleep(time.Second / 2) {
				login := strings.NewReader(fmt.Sprintf(`{"user":%q,"password":"guess"}`, rand.Text()))
				r, _ := http.NewRequestWithContext(ctx, http.MethodPost, "https://127.0.0.1:8443/console/login", login)
				r.Header.Set("Content-Type", "application/json")
				if code := finish(client.Do(r)); code != 0 {
					b.tried.Add(1)
					if code == http.StatusUnauthorized {
						b.hashed.Add(1)
					}
				}
			}
		})
	}

	return func() {
		cancel()
		all.Wait()
	}
}

// finish returns the status, or 0 without an answer.
func finish(r *http.Response, err error) int {
	if err != nil {
		return 0
	}
	defer r.Body.Close()

	_, _ = io.Copy(io.Discard, r.Body)
	return r.StatusCode
}

func (b *bench) measure(f *figures) {
	var checks, packets rounds.Values
	client := b.client(lab.Client, nil)
	defer client.CloseIdleConnections()

	for range 3 { // each check runs once a second
		for end := time.Now().Add(time.Second); time.Now().Before(end); time.Sleep(2 * time.Millisecond) {
			began := time.Now()
			if finish(client.Get("http://192.0.2.100/")) != http.StatusOK {
				b.t.Fatal("a request was lost")
			}
			packets = append(packets, float64(time.Since(began).Microseconds()))
		}

		checks = append(checks, b.lastChecks()...)
	}

	f.checks = append(f.checks, checks.Median())
	f.packets = append(f.packets, packets.Median())
}

func (b *bench) lastChecks() (took rounds.Values) {
	var s status.Snapshot
	must.NoError(b.t, json.Unmarshal([]byte(b.Run(lab.Director, "drover status --json")), &s))

	for _, service := range s.VirtualServers {
		for _, server := range service.Servers {
			check := server.Checks[0]
			if check.Failures > 0 {
				b.t.Errorf("a check has failed: %s", check.Reason)
			}
			took = append(took, float64(check.Took.Microseconds()))
		}
	}

	return took
}

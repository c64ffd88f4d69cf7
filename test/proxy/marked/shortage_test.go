package marked

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"os"
	"slices"
	"testing"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
	"github.com/drover-lvs/drover/test/tier"
)

// One HTTP/2 connection can ask for more files or ports than the proxy has.
func TestSlowShortageIsTheProxysOwnProblem(t *testing.T) {
	tier.Slow(t)
	need.Programs(t, "prlimit")

	for _, row := range []struct{ name, path, files, ports, want string }{
		{"connections to a server", "/http1/", "200", "32768 60999", "proxy_out_of_files"},
		{"buffered uploads", "/buffered/", "200", "32768 60999", "proxy_out_of_files"},
		{"local files", "/files/0", "200", "32768 60999", "proxy_out_of_files"},
		{"ports", "/http1/", "1000", "20000 20099", "proxy_out_of_ports"},
	} {
		t.Run(row.name, func(t *testing.T) {
			setPorts(t, row.ports)
			serve(t, http.HandlerFunc(holdResponse))
			p := startProxy(t, "prlimit", "--nofile="+row.files)

			ctx, leave := context.WithTimeout(t.Context(), timeout)
			defer leave()

			client := newHTTP2(plain).transport
			client.HTTP2.MaxReceiveBufferPerStream = 1 << 10
			defer client.CloseIdleConnections()

			open := func(ctx context.Context) int {
				r := must.Get(http.NewRequestWithContext(ctx, http.MethodGet, plain.origin()+row.path, nil))
				if row.path == "/buffered/" {
					r.Method = http.MethodPost
					r.Body = io.NopCloser(bytes.NewReader(make([]byte, 100<<10)))
				}

				response, err := client.RoundTrip(r)
				must.NoError(t, err)
				return response.StatusCode
			}

			for streams := 0; open(ctx) == http.StatusOK; streams++ {
				if streams == 240 {
					t.Fatal("nothing has run out")
				}
			}

			// New clients must not take the last files either.
			for range 60 {
				defer must.Get(plain.dial()).Close()
			}

			r, err := p.status()
			must.NoError(t, err)

			problems := r.Verdict.Problems
			if len(problems) == 0 || string(problems[0].Code) != row.want || slices.ContainsFunc(problems, blamesServer) {
				t.Errorf("got the problems %+v, want %s", problems, row.want)
			}

			leave()
			must.Eventually(t, "the proxy serves again", func() bool { return open(t.Context()) == http.StatusOK })
		})
	}
}

func blamesServer(p status.Problem) bool { return p.Values["pool"] != "" }

// holdResponse begins a response, and waits until the client leaves.
func holdResponse(w http.ResponseWriter, r *http.Request) {
	_, _ = io.Copy(io.Discard, r.Body)
	w.(http.Flusher).Flush()
	<-r.Context().Done()
}

// setPorts sets the local ports of the test's namespace, until the test ends.
func setPorts(t *testing.T, ports string) {
	setSysctl(t, "ip_local_port_range", ports)
	setSysctl(t, "tcp_max_tw_buckets", "0") // a closed connection then frees its port at once
}

func setSysctl(t *testing.T, name, value string) {
	path := "/proc/sys/net/ipv4/" + name
	before := must.Get(os.ReadFile(path))

	must.NoError(t, os.WriteFile(path, []byte(value), 0))
	t.Cleanup(func() { must.NoError(t, os.WriteFile(path, before, 0)) })
}

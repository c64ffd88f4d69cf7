package proxy

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

// socketBackend serves on a Unix socket, and returns its address.
func socketBackend(t *testing.T, h http.HandlerFunc) string {
	folder := must.Get(os.MkdirTemp("", "s")) // short, for the socket
	l := must.Get(net.Listen("unix", folder+"/s"))
	server := &http.Server{Handler: h}
	go func() { _ = server.Serve(l) }()
	t.Cleanup(func() {
		server.Close()
		_ = os.RemoveAll(folder)
	})

	return "unix:" + folder + "/s"
}

func TestFailingServerOnSocket(t *testing.T) {
	good := socketBackend(t, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "good") })
	bad := socketBackend(t, func(_ http.ResponseWriter, r *http.Request) {
		if r.Host+r.URL.Path != "localhost/health" {
			panic(http.ErrAbortHandler)
		}
	})

	metrics := freePort(t)
	f := start(t, fmt.Sprintf(`proxy { metrics %s }
		site * { pool web
			listen %s
		}
		pool web { warmup 0
			passive_check { time 1h }
			real_server %s {
				HTTP_GET {
					url { path /health }
				}
			}
			real_server %s {
				TCP_CHECK { alpha }
			}
		}
	`, metrics, freePort(t), bad, good))

	must.Eventually(t, "the checks pass", func() bool {
		s := f.Status().Pools[0].Servers
		return s[0].Checks[0].HasRun && s[0].Checks[0].Failures == 0 && s[1].Alive
	})

	for range 10 {
		expect(t, "body", once(f.address, plainGet), "good")
	}

	expect(t, "verdict", f.Status().Verdict.Sentence, bad+" of pool web is left out: 3 requests failed in a row; the last got no answer; "+
		"read its log; it returns when it answers a trial request.")
	text := scrape(metrics)
	for name, value := range map[string]int{"up": 0, "left_out": 1, "ejections_total": 1, "requests_total": 3} {
		expect(t, name, strings.Contains(text, fmt.Sprintf("\ndrover_proxy_server_%s{pool=\"web\",server=%q} %d\n", name, bad, value)), true)
	}

	disable := OverrideRequest{Disabled: new(true)}
	disable.RealServer = good
	must.Get(f.api.Override(t.Context(), disable))
	expect(t, "the last server returns", f.Status().Pools[0].Servers[0].Alive, true)
}

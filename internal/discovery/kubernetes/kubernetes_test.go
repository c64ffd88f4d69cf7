package kubernetes

import (
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/discovery/discoverytest"
)

// An api is an API server with one slice, whose only pod is at 192.0.2.version.
type api struct {
	version atomic.Int32
	events  chan string // for the watch; "" ends it
}

func (a *api) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	token := r.Header.Get("Authorization")
	watch := r.FormValue("watch") == "true"
	version := int(a.version.Load())
	switch {
	case r.URL.Path != "/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices" || r.FormValue("labelSelector") != "kubernetes.io/service-name=web":
		fmt.Fprint(w, `{"kind":"Status"}`)

	case token != "Bearer all" && (token != "Bearer list" || watch):
		http.Error(w, `{"kind":"Status","metadata":{},"code":403}`, http.StatusForbidden)

	case !watch:
		fmt.Fprintf(w, `{"kind":"EndpointSliceList","metadata":{"resourceVersion":"%d"},"items":[%s]}`,
			version, slice("a", port80, pod(version, "")))

	case r.FormValue("resourceVersion") != fmt.Sprint(version):
		w.WriteHeader(http.StatusGone)

	default:
		for line := " "; line != ""; {
			w.(http.Flusher).Flush()

			select {
			case line = <-a.events:
				fmt.Fprint(w, line)
			case <-r.Context().Done():
				return
			}
		}
	}
}

func (a *api) send(kind, object string) {
	a.events <- fmt.Sprintf("{\"type\":%q,\"object\":%s}\n", kind, object)
}

// inPod returns a registry without settings in a pod of the cluster, and a function that replaces a
// file of its account.
func inPod(t *testing.T, token string) (*api, *Registry, func(name, text string)) {
	a := &api{events: make(chan string)}
	a.version.Store(1)
	server := httptest.NewTLSServer(a)
	t.Cleanup(server.Close)

	host, port, _ := net.SplitHostPort(server.Listener.Addr().String())
	t.Setenv("KUBERNETES_SERVICE_HOST", host)
	t.Setenv("KUBERNETES_SERVICE_PORT", port)

	r := New(&discoverconf.KubernetesSource{Service: "web"})
	r.account = t.TempDir()
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(r.account, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	write("ca.crt", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	write("namespace", "shop")
	write("token", token)

	return a, r, write
}

func TestWatch(t *testing.T) {
	a, r, _ := inPod(t, "all")
	await := discoverytest.Watch(t, r)
	await("192.0.2.1:80")
	a.send("ADDED", slice("b", port80, pod(8, "")))
	a.send("MODIFIED", slice("b", port80, pod(9, "")))
	a.send("DELETED", slice("a", port80, pod(1, "")))
	await("192.0.2.9:80")

	a.send("ADDED", slice("c", port80, pod(7, "")))
	await("192.0.2.7:80 192.0.2.9:80")
	a.version.Store(2)
	a.send("ERROR", `{"kind":"Status","code":410}`)
	if before := await("192.0.2.2:80"); len(before) > 0 {
		t.Errorf("410 gives %q", before)
	}
}

func TestBrokenWatch(t *testing.T) {
	for line, want := range map[string]string{
		`{"type":"ERROR","object":{"code":500}}`: "the server answers 500 Internal Server Error",
		`{"type":"ADDED","obj`:                   "expected an event in JSON",
		`{}`:                                     `unexpected event ""`,
	} {
		t.Run(want, func(t *testing.T) {
			a, r, _ := inPod(t, "all")
			await := discoverytest.Watch(t, r)
			a.events <- line + "\n"
			await("failed: watch the EndpointSlices of shop/web: " + want)
		})
	}
}

func TestRights(t *testing.T) {
	_, r, write := inPod(t, "old")
	await := discoverytest.Watch(t, r)
	await("failed: list the EndpointSlices of shop/web: the server answers 403 Forbidden")
	write("token", "list")
	await("192.0.2.1:80; error: the server answers 403 Forbidden")
	write("token", "all")
	await("192.0.2.1:80")
}

func TestAnotherObject(t *testing.T) {
	_, r, write := inPod(t, "all")
	write("namespace", "other")
	discoverytest.Watch(t, r)("failed: list the EndpointSlices of other/web: expected an EndpointSliceList in JSON")
}

func TestFrozenWithoutPings(t *testing.T) {
	_, r, _ := inPod(t, "all")
	r.watchFor = 0
	r.timeout = time.Second
	discoverytest.Watch(t, r)("failed: watch the EndpointSlices of shop/web: the server does not answer in time")
}

func TestSettings(t *testing.T) {
	_, r, _ := inPod(t, "all")
	r.source.Server = "https://192.0.2.1"

	s, err := r.settings()
	if err != nil || s.HTTPClient != (discoverconf.HTTPClient{}) || s.Namespace != "default" {
		t.Errorf("another server gets %+v, %v", s, err)
	}

	r.source.Server = ""
	t.Setenv("KUBERNETES_SERVICE_HOST", "")
	if _, err := r.settings(); err == nil || !strings.Contains(err.Error(), "this is no pod") {
		t.Errorf("outside a pod: %v", err)
	}
}

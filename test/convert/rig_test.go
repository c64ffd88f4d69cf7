// Package convert compares imported and exported configurations with the real nginx and HAProxy: the same requests must get
// the same status, and reach the same server with the same path and headers.
package convert

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/forward"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/upstream"
	"github.com/drover-lvs/drover/test/links"
)

func TestMain(m *testing.M) { os.Exit(links.Apart(m, "192.0.2.1/32")) }

// front is where each proxy listens in its turn. The servers are on ports 9001 to 9004.
const front = "127.0.0.1:8080"

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func serve(t *testing.T, address string, s *http.Server) {
	l, err := net.Listen("tcp", address)
	must(t, err)
	go func() { _ = s.Serve(l) }() // it ends with Close
	t.Cleanup(func() { s.Close() })
}

// echo answers with the request that it got. The last word of the path can ask for a 404 or a redirect.
func echo(port int) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // a cut body shows in the comparison
		seen := fmt.Sprint(port, " ", r.Method, " ", r.URL.Path, "?", r.URL.RawQuery, " host=", r.Host)
		for _, name := range []string{"X-A", "X-B", "X-Real-Ip"} {
			seen += fmt.Sprint(" ", name, r.Header[name])
		}
		w.Header().Set("X-Seen", seen)
		w.Header().Set("X-Secret", "1")
		switch {
		case strings.HasSuffix(r.URL.Path, "missing"):
			w.WriteHeader(404)
		case strings.HasSuffix(r.URL.Path, "moved"):
			w.Header().Set("Location", "http://"+r.Host+r.URL.Path+"/there")
			w.WriteHeader(302)
		}
	}
}

func startServers(t *testing.T) {
	for port := 9001; port <= 9004; port++ {
		serve(t, fmt.Sprint("127.0.0.1:", port), &http.Server{Handler: echo(port)})
	}
}

// A request is sent byte for byte.
type request struct {
	From, Method, Host, URI, Header string
	Body                            int
}

// An outcome is what is compared.
type outcome struct {
	Status                        int
	Seen, Location, Headers, Text string
}

var ownOrigin = regexp.MustCompile(`^http://[\w.]+\.example(:\d+)?/`)

func send(t *testing.T, r request) outcome {
	conn, err := (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(r.From)}}).Dial("tcp", front)
	must(t, err)
	defer conn.Close()
	must(t, conn.SetDeadline(time.Now().Add(time.Minute)))
	if r.Header != "" {
		r.Header += "\r\n"
	}
	fmt.Fprintf(conn, "%s %s HTTP/1.1\r\nHost: %s\r\n%sContent-Length: %d\r\n\r\n%s", r.Method, r.URI, r.Host, r.Header, r.Body, strings.Repeat("x", r.Body))
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		t.Fatalf("%+v: %v", r, err)
	}
	h := response.Header
	o := outcome{Status: response.StatusCode, Seen: h.Get("X-Seen"), Location: ownOrigin.ReplaceAllString(h.Get("Location"), "/")}
	o.Location, _ = url.PathUnescape(o.Location)
	if o.Seen != "" || o.Status < 400 { // each program words its own errors
		o.Headers = fmt.Sprint(h["X-Out"], h["X-Always"], h["X-Secret"])
	}
	if o.Seen == "" && o.Status == 200 && !strings.Contains(r.URI, "monitor") {
		text, err := io.ReadAll(response.Body)
		must(t, err)
		o.Text = string(text)
	}
	return o
}

// throughDrover sends the requests through the proxy's handler.
func throughDrover(t *testing.T, c *model.Config, requests []request) (outcomes []outcome) {
	pools := upstream.New(upstream.Options{})
	h := forward.New(forward.Options{Pools: pools, Log: slog.New(slog.DiscardHandler)})
	defer h.Close()
	prepared, err := h.Prepare(c)
	must(t, err)
	pools.Set(c.Pools)
	h.Set(prepared)
	s := &http.Server{Handler: h.Listener(c.Sites[0].Listen[0]), ConnContext: forward.ConnContext}
	defer s.Close()
	serve(t, front, s)
	for _, r := range requests {
		outcomes = append(outcomes, send(t, r))
	}
	return outcomes
}

// start runs nginx or haproxy on a text, until the returned function is called.
func start(t *testing.T, program, text string) (stop func()) {
	folder := t.TempDir()
	file := filepath.Join(folder, "conf")
	cmd := exec.Command("haproxy", "-db", "-n", "100", "-f", file)
	if program == "nginx" {
		own := "access_log off;"
		for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
			own += fmt.Sprintf("%s_temp_path %s;", kind, folder)
		}
		text = "daemon off; master_process off; pid pid; events {} http {" + own + text + "\n}"
		cmd = exec.Command("nginx", "-p", folder, "-e", "stderr", "-c", file)
	}
	must(t, os.WriteFile(file, []byte(text), 0o600))
	var output bytes.Buffer
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = &output, &output, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must(t, cmd.Start())
	ended := make(chan struct{})
	go func() { _ = cmd.Wait(); close(ended) }()
	stop = func() { _ = cmd.Process.Kill(); <-ended }
	t.Cleanup(stop)
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); {
		if conn, err := net.Dial("tcp", front); err == nil {
			conn.Close()
			return stop
		}
		select {
		case <-ended:
			t.Fatalf("%s has ended:\n%s\n%s", program, &output, text)
		case <-time.After(5 * time.Millisecond):
		}
	}
	t.Fatalf("%s does not listen", program)
	return nil
}

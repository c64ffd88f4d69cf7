package judges

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/xml"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"
)

func serve(t *testing.T, port int, handler http.HandlerFunc) {
	l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
	must(t, err)
	server := &http.Server{Handler: handler}
	go func() { _ = server.Serve(l) }()
	t.Cleanup(func() { server.Close() })
}

// knownFailures are the h2spec cases that net/http's server fails, whatever its handler.
var knownFailures = map[string]bool{
	"Sends a large size HEADERS frame that exceeds the SETTINGS_MAX_FRAME_SIZE":                    true,
	"Sends multiple values of SETTINGS_INITIAL_WINDOW_SIZE":                                        true,
	"Sends a HEADERS frame that contains the connection-specific header field":                     true,
	`Sends a HEADERS frame that contains the TE header field with any value other than "trailers"`: true,
}

// h2spec runs a section, or all of them, and returns the number of cases and the section of each that failed.
func h2spec(t *testing.T, sections ...string) (cases int, failed map[string]string) {
	file := filepath.Join(t.TempDir(), "report.xml")
	output, _ := exec.Command(tool("h2spec"), append(strings.Fields("-h 127.0.0.1 -p 8001 -t -k -o 3 -j "+file), sections...)...).CombinedOutput()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatalf("%v: %s", err, output)
	}

	var report struct {
		Cases []struct {
			Section  string     `xml:"package,attr"`
			Name     string     `xml:"classname,attr"`
			Problems []struct{} `xml:",any"` // a failure, an error or a skip
		} `xml:"testsuite>testcase"`
	}

	must(t, xml.Unmarshal(text, &report))
	failed = map[string]string{}
	for _, c := range report.Cases {
		if len(c.Problems) > 0 {
			failed[c.Name] = c.Section
		}
	}

	return len(report.Cases), failed
}

func TestH2spec(t *testing.T) {
	t.Parallel()

	serve(t, 9000, func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		fmt.Fprint(w, strings.Repeat("page ", 200))
	})

	startProxy(t, 8000, 9000, "http1")
	cases, failed := h2spec(t)
	t.Logf("%d of %d passed", cases-len(failed), cases)
	if cases != 145 {
		t.Errorf("h2spec ran %d cases, want 145", cases)
	}

	for name, section := range failed {
		// Some cases race with the response, or with the close of the connection, so each may try again.
		for try := 0; engine != "standard" || !knownFailures[name]; try++ {
			if try == 3 {
				t.Errorf("%s: %s", section, name)
				break
			}

			if ran, again := h2spec(t, section); ran > 0 && again[name] == "" {
				break
			}
		}
	}
}

func TestGRPCInterop(t *testing.T) {
	t.Parallel()

	start(t, 9100, exec.Command(tool("server"), "-port", "9100"))
	startProxy(t, 8100, 9100, "http2")

	for _, name := range strings.Fields(`empty_unary large_unary client_streaming server_streaming ping_pong empty_stream
		timeout_on_sleeping_server cancel_after_begin cancel_after_first_response status_code_and_message
		special_status_message custom_metadata unimplemented_method unimplemented_service`) {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()

			client := exec.CommandContext(ctx, tool("client"), "-server_host", "127.0.0.1", "-server_port", "8100", "-test_case", name)
			if output, err := client.CombinedOutput(); err != nil {
				t.Errorf("%v: %s", err, output)
			}
		})
	}
}

func echo(w http.ResponseWriter, r *http.Request) {
	conn, err := websocket.Accept(w, r, &websocket.AcceptOptions{Subprotocols: []string{"echo"}, CompressionMode: websocket.CompressionContextTakeover})
	if err != nil {
		return
	}
	defer conn.CloseNow()

	conn.SetReadLimit(-1)

	for {
		kind, message, err := conn.Read(r.Context())
		if err != nil || conn.Write(r.Context(), kind, message) != nil {
			return
		}
	}
}

func TestWebSocket(t *testing.T) {
	t.Parallel()

	serve(t, 9200, echo)
	startProxy(t, 8200, 9200, "http1")

	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	for url, compression := range map[string]websocket.CompressionMode{
		"ws://127.0.0.1:8200/": websocket.CompressionContextTakeover, "wss://127.0.0.1:8201/": websocket.CompressionDisabled,
	} {
		t.Run(url, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()

			conn, _, err := websocket.Dial(ctx, url, &websocket.DialOptions{HTTPClient: client, Subprotocols: []string{"echo"}, CompressionMode: compression})
			must(t, err)
			defer conn.CloseNow()

			if got := conn.Subprotocol(); got != "echo" {
				t.Errorf("subprotocol %q", got)
			}

			conn.SetReadLimit(-1)

			for _, size := range []int{0, 1, 125, 126, 65535, 65536, 4 << 20} {
				message := bytes.Repeat([]byte("drover"), size/6+1)[:size]
				must(t, conn.Write(ctx, websocket.MessageBinary, message))
				_, got, err := conn.Read(ctx)
				must(t, err)
				if !bytes.Equal(got, message) {
					t.Errorf("sent %d bytes, and got %d others", size, len(got))
				}
			}

			must(t, conn.Ping(conn.CloseRead(ctx)))
			must(t, conn.Close(websocket.StatusNormalClosure, "done"))
		})
	}
}

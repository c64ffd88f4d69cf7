package notify

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/test/must"
)

// A logText collects log output.
type logText struct {
	mu sync.Mutex // protects text
	bytes.Buffer
}

func (l *logText) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.Buffer.Write(p)
}

func (l *logText) text() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.String()
}

func newNotifier(c *config.Config) (*Notifier, *logText) {
	log := &logText{}
	n := New(slog.New(slog.NewTextHandler(log, nil)))
	n.Set(c)
	return n, log
}

// event returns the event for a real server that goes up or down.
func event(state string, rs *config.RealServer, vs *config.VirtualServer) status.Event {
	return status.Event{
		Kind: status.KindServer, State: state, Time: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC),
		VirtualServer: "[192.0.2.1]:tcp:80", RealServer: "[198.51.100.11]:tcp:80",
		Message: "Removing service [198.51.100.11]:tcp:80 from VS [192.0.2.1]:tcp:80", Reason: "TCP_CHECK: connection refused",
		Origin: status.Origin{Real: rs, Virtual: vs},
	}
}

// TestScripts: a server's scripts run in order, with only their configured arguments, and a failure is logged.
func TestScripts(t *testing.T) {
	t.Parallel()

	out := filepath.Join(t.TempDir(), "out")
	shell := func(text string) *syntax.Script {
		return &syntax.Script{Command: []string{"/bin/sh", "-c", text, "name", "one"}, User: must.UserName()}
	}

	rs := &config.RealServer{NotifyUp: shell(`sleep 0.1; echo "up $# $1" >> ` + out), NotifyDown: shell("echo down >> " + out + "; exit 3")}
	vs := &config.VirtualServer{QuorumDown: shell("until grep -q down " + out + "; do sleep 0.01; done; echo quorum >> " + out)}
	n, log := newNotifier(&config.Config{})
	for _, e := range []status.Event{event("UP", rs, vs), event("DOWN", rs, vs)} {
		n.Emit(e)
	}

	quorum := event("DOWN", nil, vs)
	quorum.Kind = status.KindVirtual
	n.Emit(quorum)
	n.Close(time.Minute)

	got, err := os.ReadFile(out)
	must.NoError(t, err)
	if diff := cmp.Diff("up 1 one\ndown\nquorum\n", string(got)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if !strings.Contains(log.text(), "a script has failed") || !strings.Contains(log.text(), "exit status 3") {
		t.Errorf("the log has no failure:\n%s", log.text())
	}
}

// TestScriptSecurity: with enable_script_security a program that others could change is not run as root.
func TestScriptSecurity(t *testing.T) {
	t.Parallel()

	folder := t.TempDir()
	program := filepath.Join(folder, "program")
	out := filepath.Join(folder, "out")
	must.NoError(t, os.WriteFile(program, []byte("#!/bin/sh\ntouch "+out+"\n"), 0o755))
	must.NoError(t, os.Chmod(program, 0o777))

	n, log := newNotifier(&config.Config{Global: config.Global{ScriptSecurity: true}})
	n.Emit(event("UP", &config.RealServer{NotifyUp: &syntax.Script{Command: []string{program}, User: "root"}}, nil))
	n.Close(time.Minute)

	_, err := os.Stat(out)
	if err == nil || !strings.Contains(log.text(), "users other than root could change it") {
		t.Errorf("it was run (%v); the log:\n%s", err, log.text())
	}
}

// TestPipe: a FIFO gets keepalived's lines. A stalled reader loses lines and blocks nothing.
func TestPipe(t *testing.T) {
	t.Parallel()

	path := filepath.Join(t.TempDir(), "fifo")
	c := &config.Config{Global: config.Global{LVSNotifyFIFO: &config.FIFO{Path: path}}}
	n, log := newNotifier(c)
	n.Emit(event("DOWN", nil, nil))

	quorum := event("UP", nil, nil)
	quorum.Kind = status.KindVirtual
	n.Set(c) // a reload leaves it open
	n.Emit(quorum)
	quorum.VirtualServer = "[web]:tcp"
	quorum.Origin.Virtual = &config.VirtualServer{Group: "web"}
	n.Emit(quorum)

	reader, err := os.Open(path)
	must.NoError(t, err)
	defer reader.Close()

	lines := bufio.NewReader(reader)
	for _, want := range []string{"RS [198.51.100.11]:tcp:80 [192.0.2.1]:tcp:80 DOWN\n", "VS [192.0.2.1]:tcp:80 UP\n", "VS [web]:0 UP\n"} {
		if got, err := lines.ReadString('\n'); got != want || err != nil {
			t.Errorf("%q, %v; want %q", got, err, want)
		}
	}

	for range 5000 { // more than a pipe holds
		n.Emit(event("DOWN", nil, nil))
	}

	if n := strings.Count(log.text(), "lines for a FIFO are lost"); n != 1 {
		t.Errorf("told %d times that lines are lost, want once", n)
	}

	n.Close(time.Minute)
	if _, err := os.Stat(path); err == nil {
		t.Error("the pipe that it made is still there")
	}
}

// TestPipeScript: the reader script gets the FIFO's path, and stops with the notifier.
func TestPipeScript(t *testing.T) {
	t.Parallel()

	folder := t.TempDir()
	out := filepath.Join(folder, "out")
	path := filepath.Join(folder, "fifo")
	n, _ := newNotifier(&config.Config{Global: config.Global{NotifyFIFO: &config.FIFO{
		Path: path, Script: &syntax.Script{Command: []string{"/bin/sh", "-c", `head -1 "$1" > ` + out + `; sleep 600`, "name"}},
	}}})
	n.Emit(event("UP", nil, nil))

	must.Eventually(t, "the program reads", func() bool {
		text, _ := os.ReadFile(out)
		return string(text) == "RS [198.51.100.11]:tcp:80 [192.0.2.1]:tcp:80 UP\n"
	})

	n.Close(time.Minute) // would block if the script kept running
}

// mailServer runs a fake SMTP relay that passes on the messages it accepts. It answers 550 to a line that begins with
// refuse, and defers the recipient "greylisted" once.
func mailServer(t *testing.T, refuse string) (address string, messages chan string) {
	t.Helper()

	l, err := net.Listen("tcp", "127.0.0.1:0")
	must.NoError(t, err)
	t.Cleanup(func() { l.Close() })

	messages = make(chan string, 10)
	var seen atomic.Bool
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go takeMail(c, refuse, &seen, messages)
		}
	}()

	return l.Addr().String(), messages
}

func takeMail(c net.Conn, refuse string, seen *atomic.Bool, messages chan<- string) {
	defer c.Close()

	r := bufio.NewReader(c)
	fmt.Fprint(c, "220 relay\r\n")

	var text strings.Builder
	for {
		line, err := r.ReadString('\n')
		if err != nil {
			return
		}

		text.WriteString(line)

		switch {
		case refuse != "" && strings.HasPrefix(line, refuse):
			fmt.Fprint(c, "550 no\r\n")

		case strings.HasPrefix(line, "RCPT TO:<greylisted@") && !seen.Swap(true):
			fmt.Fprint(c, "450 try again later\r\n")

		case line == "DATA\r\n":
			fmt.Fprint(c, "354 go on\r\n")

			for line != ".\r\n" {
				if line, err = r.ReadString('\n'); err != nil {
					return
				}
				text.WriteString(line)
			}

			messages <- text.String()
			fmt.Fprint(c, "250 taken\r\n")

		case line == "QUIT\r\n":
			fmt.Fprint(c, "221 bye\r\n")
			return

		default:
			fmt.Fprint(c, "250 ok\r\n")
		}
	}
}

func mailConfig(address string) *config.Config {
	return &config.Config{Drover: config.Drover{Alerts: config.AlertEvents}, Global: config.Global{
		RouterID: "lvs1\r\nBcc: everybody@example.com", SMTPHost: address, SMTPTimeout: time.Minute, SMTPHelo: "lvs.example.com",
		EmailFrom: "lvs@example.com", NotificationEmail: []string{"a@example.com", "b@example.com"},
	}}
}

func TestMail(t *testing.T) {
	t.Parallel()

	address, messages := mailServer(t, "")
	n, _ := newNotifier(mailConfig(address))
	n.Emit(event("DOWN", &config.RealServer{SMTPAlert: true}, nil))
	n.Emit(event("DOWN", &config.RealServer{}, nil)) // smtp_alert off
	n.Close(time.Minute)
	if len(messages) != 1 {
		t.Fatalf("%d messages, want one", len(messages))
	}

	got := <-messages
	for _, want := range []string{
		"EHLO lvs.example.com\r\n", "MAIL FROM:<lvs@example.com>", "RCPT TO:<a@example.com>\r\n", "RCPT TO:<b@example.com>\r\n",
		"\r\nSubject: [lvs1  Bcc: everybody@example.com] Realserver [198.51.100.11]:tcp:80 of virtual server [192.0.2.1]:tcp:80 - DOWN\r\n",
		"\r\nDate: Fri, 02 Jan 2026 03:04:05 +0000\r\n", "\r\nTo: a@example.com, b@example.com\r\n", "TCP_CHECK: connection refused",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("the message has no %q:\n%s", want, got)
		}
	}
}

// TestMailOnce: a mail is not resent if the server accepts it and then fails at QUIT.
func TestMailOnce(t *testing.T) {
	t.Parallel()

	address, messages := mailServer(t, "QUIT")
	n, _ := newNotifier(mailConfig(address))
	n.Emit(event("DOWN", &config.RealServer{SMTPAlert: true}, nil))
	n.Close(time.Minute)
	if len(messages) != 1 {
		t.Errorf("%d messages, want one", len(messages))
	}
}

// TestMailFails: a mail server that refuses or is down blocks nothing, and the failure is logged once.
func TestMailFails(t *testing.T) {
	t.Parallel()

	refusing, _ := mailServer(t, "RCPT")
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	must.NoError(t, err)
	defer silent.Close()

	for _, address := range []string{refusing, silent.Addr().String()} {
		n, log := newNotifier(mailConfig(address))
		begin := time.Now()

		for range 2 * outboxLength {
			n.Emit(event("DOWN", &config.RealServer{SMTPAlert: true}, nil))
		}

		if took := time.Since(begin); took > 30*time.Second {
			t.Errorf("%s: telling took %v", address, took)
		}
		if !strings.Contains(log.text(), "events are dropped") {
			t.Errorf("%s: the log says nothing of events that are dropped:\n%s", address, log.text())
		}

		n.Close(10 * time.Millisecond)
	}
}

func TestWebhooks(t *testing.T) {
	t.Parallel()

	var mu sync.Mutex
	got := map[string]string{}
	tries := 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)

		mu.Lock()
		defer mu.Unlock()

		tries++
		if tries == 1 {
			w.WriteHeader(http.StatusBadGateway) // causes a retry
			return
		}

		got[r.URL.Path] = string(body)
	}))
	t.Cleanup(server.Close)

	c := &config.Config{Global: config.Global{RouterID: "lvs1"}, Drover: config.Drover{Alerts: config.AlertEvents}}
	for _, kind := range []string{"generic", "dingtalk", "wecom", "feishu"} {
		c.Drover.Webhooks = append(c.Drover.Webhooks, config.Webhook{Kind: kind, URL: server.URL + "/" + kind})
	}

	n, _ := newNotifier(c)
	n.Emit(event("DOWN", nil, nil))
	n.Close(time.Minute)

	const text = "[lvs1] Removing service [198.51.100.11]:tcp:80 from VS [192.0.2.1]:tcp:80: TCP_CHECK: connection refused"
	want := map[string]string{
		"/generic": `{"director":"lvs1","seq":0,"time":"2026-01-02T03:04:05Z","kind":"server","state":"DOWN","virtual_server":"[192.0.2.1]:tcp:80",` +
			`"real_server":"[198.51.100.11]:tcp:80","message":"Removing service [198.51.100.11]:tcp:80 from VS [192.0.2.1]:tcp:80","reason":"TCP_CHECK: connection refused"}`,
		"/dingtalk": `{"msgtype":"text","text":{"content":"` + text + `"}}`,
		"/wecom":    `{"msgtype":"text","text":{"content":"` + text + `"}}`,
		"/feishu":   `{"content":{"text":"` + text + `"},"msg_type":"text"}`,
	}

	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("bodies (-want +got):\n%s", diff)
	}
}

// TestSigned: signatures follow the formats that DingTalk and Feishu document for bots with a secret.
func TestSigned(t *testing.T) {
	t.Parallel()

	now := time.UnixMilli(1_600_000_000_123)
	address, _, err := robotRequest(&config.Webhook{Kind: "dingtalk", URL: "https://example.com/robot?access_token=x", Secret: "SEC"}, "text", now)
	if err != nil || !strings.Contains(address, "timestamp=1600000000123") || !strings.Contains(address, "access_token=x") || !strings.Contains(address, "&sign=") {
		t.Errorf("DingTalk: %s, %v", address, err)
	}

	_, message, err := robotRequest(&config.Webhook{Kind: "feishu", URL: "https://example.com/hook", Secret: "SEC"}, "text", now)
	body, _ := json.Marshal(message)
	if err != nil || !strings.Contains(string(body), `"timestamp":"1600000000"`) || !strings.Contains(string(body), `"sign":"`) {
		t.Errorf("Feishu: %s, %v", body, err)
	}
}

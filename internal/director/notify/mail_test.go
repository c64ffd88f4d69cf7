package notify

import (
	"io"
	"log/slog"
	"mime"
	"mime/quotedprintable"
	"net/mail"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

// problem returns the event for a problem with the server of event, or with VI_1.
func problem(state string, code status.Code) status.Event {
	values := map[status.Code]status.Values{
		"server_down": {"service": "[192.0.2.1]:tcp:80", "address": "198.51.100.11"},
		"vrrp_fault":  {"instance": "VI_1"}, "two_masters": {"instance": "VI_1"},
	}[code]
	return status.Event{Kind: status.KindProblem, State: state, Message: state + " " + string(code), Problem: &status.Problem{Code: code, Values: values}}
}

var subjectLine = regexp.MustCompile(`\nSubject: \[lvs1\] (?:.* - )?(.*)\r`)

// TestWhatIsMailed: each cause is mailed once, unless the configuration asks for silence.
func TestWhatIsMailed(t *testing.T) {
	t.Parallel()

	rs := &config.RealServer{SMTPAlert: true}
	in := &vrrpconf.Instance{SMTPAlert: true}
	no := false
	down, up := event("DOWN", rs, nil), event("UP", rs, nil)
	raised := problem("RAISED", "server_down")
	cleared := problem("CLEARED", "server_down")
	lost := problem("RAISED", "hook_lost")
	fault := status.Event{Kind: status.KindVRRP, State: "FAULT", Instance: "VI_1", Origin: status.Origin{Instance: in}}
	theirs := problem("RAISED", "hook_lost")
	theirs.Problem.Director = "lvs2"

	for _, c := range []struct {
		name   string
		change func(*config.Config)
		events []status.Event
		want   string
	}{
		{"a server fails and returns", nil, []status.Event{down, raised, up, cleared}, "DOWN, UP"},
		{"a server is down from the start", nil, []status.Event{raised, up, cleared}, "RAISED server_down, UP"},
		{"a reload removes it", nil, []status.Event{up, raised, cleared}, "UP, RAISED server_down, CLEARED server_down"},
		{"only the verdict knows", nil, []status.Event{lost, problem("CLEARED", "hook_lost")}, "RAISED hook_lost, CLEARED hook_lost"},
		{"an event that is not mailed", nil, []status.Event{{Kind: status.KindReload, State: "REFUSED"}, problem("RAISED", "reload_refused")}, "RAISED reload_refused"},
		{"another director's problem", nil, []status.Event{theirs}, ""},
		{"FAULT", nil, []status.Event{fault, problem("RAISED", "vrrp_fault")}, "Entering FAULT state"},
		{
			"no_email_faults", func(c *config.Config) { c.Global.NoEmailFaults = true },
			[]status.Event{fault, problem("RAISED", "vrrp_fault"), down, problem("RAISED", "two_masters")},
			"DOWN, RAISED two_masters",
		},
		{"smtp_alert off", func(c *config.Config) { c.Global.SMTPAlert = &no }, []status.Event{lost, problem("RAISED", "two_masters")}, ""},
		{"smtp_alert off for the server", func(c *config.Config) { c.VirtualServers[0].RealServers[0].SMTPAlert = false }, []status.Event{raised, lost}, "RAISED hook_lost"},
	} {
		address, messages := mailServer(t, "")
		settings := mailConfig(address)
		settings.Global.RouterID = "lvs1"
		settings.VRRP.Instances = []vrrpconf.Instance{{Name: "VI_1"}}
		settings.VirtualServers = []config.VirtualServer{{Name: down.VirtualServer, RealServers: []config.RealServer{
			{SMTPAlert: true, Destination: lvs.Destination{Addr: netip.MustParseAddrPort("198.51.100.11:80")}},
		}}}
		if c.change != nil {
			c.change(settings)
		}

		n, _ := newNotifier(settings)
		for _, e := range c.events {
			n.Emit(e)
		}

		n.Close(time.Minute)
		var got []string
		for range len(messages) {
			got = append(got, subjectLine.FindStringSubmatch(<-messages)[1])
		}

		if strings.Join(got, ", ") != c.want {
			t.Errorf("%s: mails %q, want %s", c.name, got, c.want)
		}
	}
}

// TestMailForms: net/mail reads names, Chinese text and a batch back from a mail of pure ASCII.
func TestMailForms(t *testing.T) {
	t.Parallel()

	address, messages := mailServer(t, "")
	c := mailConfig(address)
	c.Global.RouterID = strings.Repeat("北京一号", 9)
	c.Global.EmailFrom = "调度器 <lvs@example.com>"
	c.Global.NotificationEmail = []string{"On call <ops@example.com>", "Li, Lei <li@example.com>", "b@example.com"}

	n, _ := newNotifier(c)
	n.mail.limiter.ReserveN(time.Now(), 10) // so that the mail waits for Close

	for i := range 20 {
		e := problem("RAISED", "disk_full")
		if i == 7 {
			e.Level = slog.LevelError
			e.Message = "the worst"
			e.Reason = "磁盘已满"
		}

		n.Emit(e)
	}

	n.Close(time.Minute)
	if len(messages) != 1 {
		t.Fatalf("%d mails, want 1", len(messages))
	}

	envelope, text, _ := strings.Cut(<-messages, "DATA\r\n")
	if want := "MAIL FROM:<lvs@example.com>\r\nRCPT TO:<ops@example.com>\r\nRCPT TO:<li@example.com>\r\nRCPT TO:<b@example.com>\r\n"; !strings.HasSuffix(envelope, want) {
		t.Errorf("the envelope:\n%s", envelope)
	}

	m, err := mail.ReadMessage(strings.NewReader(text))
	if err != nil || strings.ContainsFunc(text, func(r rune) bool { return r > '~' }) {
		t.Fatalf("%v in:\n%s", err, text)
	}
	if got, err := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject")); got != "["+c.Global.RouterID+"] the worst (and 19 more)" {
		t.Errorf("subject %q, %v", got, err)
	}

	to, _ := m.Header.AddressList("To")
	if diff := cmp.Diff([]*mail.Address{{Name: "On call", Address: "ops@example.com"}, {Name: "Li, Lei", Address: "li@example.com"}, {Address: "b@example.com"}}, to); diff != "" {
		t.Errorf("To (-want +got):\n%s", diff)
	}

	body, _ := io.ReadAll(quotedprintable.NewReader(m.Body))
	if strings.Count(string(body), "=> ") != 20 || !strings.Contains(string(body), "磁盘已满") {
		t.Errorf("the body:\n%s", body)
	}
}

// TestOneBadRecipient: the others get the mail once. A recipient that is only deferred gets it later. One that is
// rejected shows in the status.
func TestOneBadRecipient(t *testing.T) {
	t.Parallel()

	address, messages := mailServer(t, "RCPT TO:<gone@")
	c := mailConfig(address)
	c.Global.NotificationEmail = []string{"gone@example.com", "greylisted@example.com", "root"}

	n, log := newNotifier(c)
	n.Emit(problem("RAISED", "hook_lost"))
	n.Close(time.Minute)
	if len(messages) != 2 || results(t, n) != "1 delivered, 1 lost" || !strings.Contains(log.text(), "gone@example.com: 550") {
		t.Fatalf("%d mails, want 2; %s; the log:\n%s", len(messages), results(t, n), log.text())
	}

	f := n.sendFailures.lasting(0)
	if len(f) != 1 || !strings.HasPrefix(f[0].Reason, "mail to gone@example.com: 550") {
		t.Errorf("the failures are %v", f)
	}

	first, second := <-messages, <-messages
	if !strings.Contains(first, "TO:<root>") || strings.Count(second, "RCPT") != 1 || !strings.Contains(second, "TO:<greylisted@") {
		t.Errorf("the mails:\n%s\n%s", first, second)
	}
}

// TestLongHeaders: no line is longer than RFC 5322 allows, and folding loses nothing.
func TestLongHeaders(t *testing.T) {
	t.Parallel()

	g := &config.Global{NotificationEmail: slices.Repeat([]string{"operations-team@example.com"}, 80)}
	title := strings.Repeat("the disk is full, ", 100) + "really"
	text := formatMail(g, []*notice{{Event: status.Event{Message: title}, router: "lvs1"}})
	for line := range strings.SplitSeq(text, "\r\n") {
		if len(line) > maxLineLength {
			t.Errorf("a line has %d bytes: %.20s", len(line), line)
		}
	}

	m, err := mail.ReadMessage(strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	if to, err := m.Header.AddressList("To"); len(to) != 80 || m.Header.Get("Subject") != "[lvs1] "+title {
		t.Errorf("%d recipients, %v; subject %q", len(to), err, m.Header.Get("Subject"))
	}
}

package notify

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// incident returns a message about the problems with these codes.
func incident(state string, codes ...status.Code) status.Event {
	e := status.Event{Kind: status.KindIncident, State: state, Message: state, Incident: &status.Incident{}}
	for _, code := range codes {
		e.Incident.Problems = append(e.Incident.Problems, *problem("", code).Problem)
	}
	return e
}

func TestWhichHooksGetIncidents(t *testing.T) {
	t.Parallel()

	const events, incidents = "down RAISED hook_lost", "OPENED"
	for _, row := range []struct{ kind, alerts, want string }{
		{"generic", "", events},
		{"generic", config.AlertIncidents, incidents},
		{"wecom", "", incidents},
		{"wecom", config.AlertIncidents, incidents},
		{"wecom", config.AlertEvents, events},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := &hookServer{}
			n := s.notifier(t, row.kind)
			c := *n.config
			c.Drover.Alerts = row.alerts
			n.Set(&c)

			for _, e := range []status.Event{alert("down"), problem("RAISED", "hook_lost"), incident("OPENED", "hook_lost")} {
				n.Emit(e)
			}

			time.Sleep(time.Minute)
			words := strings.Fields(strings.ReplaceAll(strings.Join(s.messages(), " "), "[lvs1]", ""))
			if got := strings.Join(words, " "); got != row.want {
				t.Errorf("%s with alerts %q: got %q, want %q", row.kind, row.alerts, got, row.want)
			}

			var snapshot status.Snapshot
			n.Status().(status.Section)(&snapshot)
			if (snapshot.Alerts != nil) != (row.want == incidents) {
				t.Errorf("%s with alerts %q: the status has %+v", row.kind, row.alerts, snapshot.Alerts)
			}
		})
	}
}

func TestWhichIncidentsAreMailed(t *testing.T) {
	t.Parallel()

	rs := &config.RealServer{SMTPAlert: true}
	serverFails := []status.Event{
		event("DOWN", rs, nil), problem("RAISED", "server_down"), incident("OPENED", "server_down"),
		event("UP", rs, nil), problem("CLEARED", "server_down"), incident("RESOLVED", "server_down"),
	}

	for _, row := range []struct {
		name, alerts string
		events       []status.Event
		want         string
	}{
		{"keepalived's mails say it all", "", serverFails, "DOWN, UP"},
		{"the keyword", config.AlertIncidents, serverFails, "OPENED, RESOLVED"},
		{"as before", config.AlertEvents, []status.Event{problem("RAISED", "hook_lost"), incident("OPENED", "hook_lost")}, "RAISED hook_lost"},
		{"only the verdict knows", "", []status.Event{problem("RAISED", "hook_lost"), incident("OPENED", "hook_lost")}, "OPENED"},
		{"the incident says more", "", []status.Event{event("DOWN", rs, nil), incident("OPENED", "server_down", "hook_lost")}, "DOWN, OPENED"},
		{"a takeover", config.AlertIncidents, []status.Event{incident("NOTED")}, "NOTED"},
	} {
		address, messages := mailServer(t, "")
		settings := mailConfig(address)
		settings.Global.RouterID = "lvs1"
		settings.Drover.Alerts = row.alerts

		n, _ := newNotifier(settings)
		for _, e := range row.events {
			n.Emit(e)
		}

		n.Close(time.Minute)
		var got []string
		for range len(messages) {
			got = append(got, subjectLine.FindStringSubmatch(<-messages)[1])
		}

		if strings.Join(got, ", ") != row.want {
			t.Errorf("%s: mails %q, want %s", row.name, got, row.want)
		}
	}
}

// TestStatusShowsWhatWaits: another director must not rely on a message that has not got out.
func TestStatusShowsWhatWaits(t *testing.T) {
	t.Parallel()

	c := mailConfig("127.0.0.1:1")
	c.Drover = config.Drover{Webhooks: []config.Webhook{{Kind: "wecom", URL: "http://127.0.0.1:1/send?key=SECRET-KEY"}}}
	c.Global.NotificationEmail = []string{"ops@example.com"}

	n, _ := newNotifier(c)
	defer n.Close(0)
	n.Emit(incident("OPENED", "hook_lost"))

	var s status.Snapshot
	n.Status().(status.Section)(&s)

	want := &status.Alerts{Receivers: []string{"mail to ops@example.com", "wecom " + config.MaskURL(c.Drover.Webhooks[0].URL)}, Waiting: 2}
	if diff := cmp.Diff(want, s.Alerts); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

package notify

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// sendMail queues the mail for an event, unless the configuration disables that mail or the event's cause has already
// been mailed.
func (n *Notifier) sendMail(e status.Event) {
	if n.mail != nil && wantsMail(n.config, &e) && n.isNewsByMail(&e) {
		n.mail.add(e, n.config.Global.RouterID)
	}
}

// isNewsByMail applies the keyword alerts. Without it, an incident is mailed unless keepalived's own mails have said
// the same.
func (n *Notifier) isNewsByMail(e *status.Event) bool {
	isIncident := e.Kind == status.KindIncident
	switch alerts := n.config.Drover.Alerts; {
	case alerts == config.AlertIncidents:
		return isIncident
	case alerts == config.AlertEvents:
		return !isIncident && !n.mail.repeats.Repeats(e)
	case isIncident:
		return !n.mail.repeats.RepeatsIncident(e)
	}

	return e.Kind != status.KindProblem && !n.mail.repeats.Repeats(e)
}

// wantsMail applies smtp_alert and no_email_faults to an event.
func wantsMail(c *config.Config, e *status.Event) bool {
	muted := c.Global.NoEmailFaults && e.State == status.StateFault
	from := e.Origin
	switch e.Kind {
	case status.KindServer:
		return from.Real != nil && from.Real.SMTPAlert
	case status.KindVirtual:
		return from.Virtual != nil && from.Virtual.SMTPAlert
	case status.KindVRRP, status.KindVRRPAlarm:
		return from.Instance != nil && from.Instance.SMTPAlert && !muted
	case status.KindVRRPGroup:
		return from.Group != nil && from.Group.SMTPAlert && !muted
	case status.KindProblem:
		return wantsProblem(c, e.Problem)
	case status.KindIncident:
		wanted := func(p status.Problem) bool { return wantsProblem(c, &p) }
		return e.State == status.IncidentNoted || slices.ContainsFunc(e.Incident.Problems, wanted)
	}

	return false
}

// wantsProblem reports whether to send mail about a problem. It is true unless smtp_alert or a
// related setting turns mail off, either globally or for the real server or VRRP instance that the
// problem concerns.
func wantsProblem(c *config.Config, p *status.Problem) bool {
	g := &c.Global
	setting := g.SMTPAlert
	if name := p.Values["service"]; name != "" {
		setting = cmp.Or(g.SMTPAlertChecker, setting)
		if rs := findServer(c, name, p.Values["address"]); rs != nil {
			return rs.SMTPAlert // which is on by default
		}
	}

	concerned := func(in vrrpconf.Instance) bool { return in.Name == p.Values["instance"] }
	if i := slices.IndexFunc(c.VRRP.Instances, concerned); i >= 0 {
		if p.Code == "vrrp_fault" && g.NoEmailFaults {
			return false
		}
		return c.VRRP.Instances[i].SMTPAlert || cmp.Or(g.SMTPAlertVRRP, setting) == nil
	}

	return setting == nil || *setting
}

func findServer(c *config.Config, virtual, address string) *config.RealServer {
	for i := range c.VirtualServers {
		if v := &c.VirtualServers[i]; v.Name == virtual {
			for k := range v.RealServers {
				if v.RealServers[k].Destination.Addr.Addr().String() == address {
					return &v.RealServers[k]
				}
			}
		}
	}

	return nil
}

// subject returns the mail subject for an event, in keepalived's words where it has them.
func subject(e *status.Event) string {
	switch e.Kind {
	case status.KindServer:
		return fmt.Sprintf("Realserver %s of virtual server %s - %s", e.RealServer, e.VirtualServer, e.State)
	case status.KindVirtual:
		return fmt.Sprintf("Virtualserver %s - %s", e.VirtualServer, e.State)
	case status.KindVRRP:
		return fmt.Sprintf("VRRP Instance %s - Entering %s state", e.Instance, e.State)
	case status.KindVRRPAlarm:
		return fmt.Sprintf("VRRP Instance %s - %s", e.Instance, e.State)
	case status.KindVRRPGroup:
		return fmt.Sprintf("VRRP Group %s - %s transition", e.Instance, e.State)
	}

	return e.Message
}

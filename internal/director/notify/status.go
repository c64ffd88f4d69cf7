package notify

import (
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// Status returns a section that says who gets incidents. It shows the part "notify" as failed while a receiver does
// not work.
func (n *Notifier) Status() any {
	failure := n.failure()
	receivers, waiting := n.incidentReceivers()

	return status.Section(func(s *status.Snapshot) {
		if failure != nil {
			s.Parts = append(s.Parts, daemon.PartStatus{Name: "notify", State: "failed", Error: failure.Reason, Since: failure.Since})
		}
		if len(receivers) > 0 {
			s.Alerts = &status.Alerts{Receivers: receivers, Waiting: waiting, Started: s.Started}
		}
	})
}

// incidentReceivers returns the sorted names of the receivers that get incidents, and how many messages wait for them.
func (n *Notifier) incidentReceivers() (names []string, waiting int) {
	n.mu.Lock()
	defer n.mu.Unlock()

	if n.mail != nil && n.config.Drover.Alerts != config.AlertEvents {
		waiting += int(n.mail.waiting.Load())
		for _, to := range n.config.Global.NotificationEmail {
			names = append(names, "mail to "+to)
		}
	}

	for hook, o := range n.hooks {
		if n.getsIncidents(hook) {
			waiting += int(o.waiting.Load())
			names = append(names, o.name)
		}
	}

	slices.Sort(names)
	return names, waiting
}

package recipe

import (
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/text/shell"
)

const (
	mailFile     = "/etc/drover/mail.conf"
	webhooksFile = "/etc/drover/webhooks.conf"
)

// mail writes the secrets for mail and web hooks. msmtpd takes all mail on 127.0.0.1, because the
// director can't log in to a relay, and PHP must not read the password.
func (r *recipe) mail() plan.Plan {
	phase := plan.Phase{Title: "Set up mail and alerts", Undoable: r.undoable}
	for _, m := range r.Machines {
		relay := &plan.File{
			Path:     mailFile,
			Mode:     0o600,
			Owner:    "mail:mail",
			Secret:   true,
			Content:  r.render("mail.conf", m),
			Validate: r.tryRelay(),
		}

		phase.Tasks = append(phase.Tasks, on(m,
			optional("the mail relay's settings", r.SendsMail(m), plan.Task{File: relay}),
			optional("the mail service", r.SendsMail(m), ownUnit("drover-mail.service", r.render("mail.service", m))),
			optional("sendmail's settings", r.SendsMail(m), plan.Task{File: &plan.File{
				Path:    "/etc/msmtprc",
				Mode:    0o644,
				Content: r.render("msmtprc", m),
			}}),
		)...)
	}

	if len(r.Webhooks) > 0 {
		phase.Tasks = append(phase.Tasks, each(r.Directors, r.webhooks())...)
	}

	return plan.Plan{phase}
}

// tryRelay returns the command that fails unless the site's mail relay answers.
func (r *recipe) tryRelay() string {
	m := r.Mail
	if m == nil {
		return ""
	}

	words := []string{"msmtp", "--serverinfo", "--timeout=20", "--domain=" + m.Domain(), "--host=" + m.Host, fmt.Sprint("--port=", m.Port)}
	if m.TLS {
		words = append(words, "--tls")
	}
	if m.TLS && m.Port == 465 {
		words = append(words, "--tls-starttls=off")
	}

	return shell.Quote(words...) + " >/dev/null"
}

func (r *recipe) webhooks() plan.Task {
	file := &plan.File{Path: webhooksFile, Mode: 0o600, Secret: true, Then: "systemctl try-reload-or-restart drover\n"}
	for _, h := range r.Webhooks {
		file.Content += "webhook " + h.Kind + ` "` + strings.Join(h.Words, `" "`) + "\"\n"
	}
	return optional("the web hooks", len(r.Webhooks) > 0, plan.Task{File: file})
}

func (r *recipe) hasAlerts() bool { return len(r.AlertMail)+len(r.Webhooks) > 0 }

func sendTestAlert() plan.Task {
	return plan.Task{Title: "send a test alert", Show: true, Script: "drover config test-alerts\n"}
}

// testAlerts has each director send a message when the alerts have changed. It also removes the web hooks that
// keepalived.conf no longer includes.
func (r *recipe) testAlerts() plan.Plan {
	phase := plan.Phase{Title: "Try the alerts", Undoable: r.undoable}
	if len(r.Webhooks) == 0 {
		phase.Tasks = each(r.Directors, r.webhooks())
	}

	if r.hasAlerts() {
		const tested = plan.State + "/alerts-tested"
		task := sendTestAlert()
		settings := fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, r.AlertMail, r.render("mail.conf", r.Directors[0]), r.webhooks().File.Content)))
		task.Done = `[ "$(cat ` + tested + `)" = ` + settings + " ]"
		task.Manual = task.Script
		task.Script += "umask 077\necho " + settings + " >" + tested + "\n"
		phase.Tasks = append(phase.Tasks, each(r.Directors, task)...)
	}

	return plan.Plan{phase}
}

// TestAlerts returns the plan that has each director send a test message.
func TestAlerts(s site.Site) plan.Plan {
	task := sendTestAlert()
	task.Check = true
	return plan.Plan{{Title: "Try the alerts", Tasks: each(s.With(site.Director), task)}}
}

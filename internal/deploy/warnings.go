package deploy

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/deploy/recipe"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/internal/text/units"
)

// warnings returns a finding for each change that ends encryption, a backup or the alerts.
func (r *Run) warnings() (found []survey.Finding) {
	c := lastApplied(r.contacts)
	if c == nil {
		return nil
	}

	before := *c.facts.Applied
	return slices.Concat(r.encryptionWarnings(before), r.backupWarnings(before), r.alertWarnings(before))
}

func (r *Run) encryptionWarnings(before site.Site) (found []survey.Finding) {
	var recipient string
	for _, c := range r.contacts {
		if c.facts.Recipient != "" && !slices.Contains(r.Site.Keep, recipe.AgentFile) {
			recipient = c.facts.Recipient
		}
	}

	switch {
	case recipient == "" || recipient == r.Site.Recipient:
	case r.Site.Recipient == "":
		found = append(found, warning("encryption", "New backups will not be encrypted, because the file has no key_file."))
	default:
		found = append(found, warning("encryption", "New backups get another key: %s in place of %s.", r.Site.Recipient, recipient))
	}

	if before.HTTPS != "" && r.Site.HTTPS == "" {
		found = append(found, warning("encryption", "HTTPS ends. Visitors will send their passwords in the clear."))
	}
	if before.Mail != nil && before.Mail.TLS && r.Site.Mail != nil && !r.Site.Mail.TLS {
		found = append(found, warning("encryption", "Mail will go to the relay without TLS."))
	}

	return found
}

func (r *Run) backupWarnings(before site.Site) (found []survey.Finding) {
	if before.BackupCopy != "" && before.BackupCopy != r.Site.BackupCopy {
		found = append(found, warning("backups", "The backups will no longer be copied to %s.", before.BackupCopy))
	}
	if before.Backups != "" && before.Backups != r.Site.Backups {
		found = append(found, warning("backups", "The backups will no longer go to %s.", before.Backups))
	}

	for _, c := range r.Changes {
		keyword, isBackup := strings.CutPrefix(c.Setting, "backup ")
		becomes := func(value string) bool { return c.New != nil && *c.New == value }

		switch {
		case c.Setting == "append_only" && c.Old != nil && becomes("off"):
			found = append(found, warning("backups", "The servers will be able to erase their backups, and the store's history is deleted."))
		case !isBackup:
		case keyword == "verify" && becomes("never"):
			found = append(found, warning("backups", "No backup will be proven by itself."))
		case becomes("never") || keyword == "differential" && c.New == nil:
			found = append(found, warning("backups", "The %s backups end.", keyword))
		case strings.HasPrefix(keyword, "keep_") && keepsLess(keyword, c):
			found = append(found, warning("backups", "Older backups may be deleted, because %s keeps fewer.", keyword))
		}
	}

	for _, old := range before.Extras {
		if !slices.ContainsFunc(r.Site.Extras, func(e site.Extra) bool { return e.Name == old.Name }) {
			found = append(found, warning("backups", "The files of the site %s stay on the servers, but are no longer backed up.", old.Name))
		}
	}

	return found
}

// keepsLess reports whether a change of keep_full or keep_for shortens the retention.
func keepsLess(keyword string, c site.Change) bool {
	// Without a line, drover.conf has its default. site.Read has checked the values.
	if keyword == "keep_full" {
		before, _ := strconv.Atoi(*cmp.Or(c.Old, new("4")))
		after, _ := strconv.Atoi(*cmp.Or(c.New, new("4")))
		return after < before
	}

	before, _ := units.ParseDuration(*cmp.Or(c.Old, new("0")))
	after, _ := units.ParseDuration(*cmp.Or(c.New, new("0")))
	return after < before
}

func (r *Run) alertWarnings(before site.Site) (found []survey.Finding) {
	receivers := func(s site.Site) int { return len(s.AlertMail) + len(s.Webhooks) }

	switch {
	case receivers(before) > 0 && receivers(r.Site) == 0:
		return []survey.Finding{warning("alerts", "The alerts end: the file has no alert_mail and no alert_webhook.")}
	case before.Mail != nil && r.Site.Mail == nil && len(r.Site.AlertMail) > 0:
		found = append(found, warning("alerts", "Without the block mail, alerts by mail need a mail server on each director."))
	}

	for _, c := range r.Changes {
		if strings.HasPrefix(c.Setting, "alert_") && c.New == nil {
			_, receiver, _ := strings.Cut(c.Setting, " ")
			found = append(found, warning("alerts", "The receiver %s will get no more alerts.", receiver))
		}
	}

	return found
}

package deploy

import (
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
)

// notes returns what the run leaves to the owner.
func (r *Run) notes() (notes []survey.Finding) {
	if s := r.Site; !s.Closed {
		text := "Visitors reach every port of the active director on the VIPs, such as sshd's and the console's."
		if s.WriterVIP.IsValid() {
			text += " They reach the database too, on 3306 and 3307: name its outside clients with database_clients NETWORK."
		}

		notes = append(notes, survey.Finding{
			Check: "other_ports",
			Text:  text + " To close the ports, add the line: other_ports closed",
		})
	}

	if r.before.HTTPS != "" && !r.before.Closed && r.Site.HTTPS != "" {
		notes = append(notes, survey.Finding{
			Check: "https",
			Text:  "Port 80 believes X-Forwarded-Proto only from the site's own proxy. A CDN must connect to port 443.",
		})
	}

	for _, place := range r.Site.Conditional {
		notes = append(notes, survey.Finding{
			Check: "site",
			Text:  place + ": @ID skips this line unless it fits the machine on which you run deploy. If the line is for the site, remove the @ID.",
		})
	}

	for _, c := range r.contacts {
		if c.facts.Drained {
			notes = append(notes, survey.Finding{
				Machine: c.Name,
				Check:   "drain",
				Text:    "it stays drained, unless this run upgrades Drover. To end that, run there: drover agent drain --cancel",
			})
		}
	}

	if text := r.storeNote(); text != "" {
		notes = append(notes, survey.Finding{Check: "backups", Text: text})
	}

	if len(r.leaving) > 0 { // also before the run, which may fail after the removal
		notes = append(notes, survey.Finding{
			Check: "secrets",
			Text:  "A removed machine still knows the shared secrets. Afterwards, run: drover deploy rotate",
		})
	}

	return notes
}

// storeNote returns what leaves the backups open to a broken-into server, or nothing.
func (r *Run) storeNote() string {
	old := r.before.With(site.Backup)
	next := r.Site.With(site.Backup)
	days := r.Site.AppendOnly
	isAppendOnly := days != nil && *days > 0
	switch {
	case len(next) == 0:
	case days == nil && len(old) > 0 && old[0].Name != next[0].Name:
		return "The new repository on " + next[0].Name + " is not append-only. To make it so, add the line: append_only 30d"
	case isAppendOnly && (next[0].Has(site.Web) || next[0].Has(site.Database)):
		return next[0].Name + " stores the backups and also serves the site. Root there can erase them despite append_only. " +
			"Give the role backup to a machine that has no other role."
	}

	return ""
}

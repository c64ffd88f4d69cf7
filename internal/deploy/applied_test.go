package deploy

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
)

var noon = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

// appliedInTurn returns three machines to which the owner has applied these sites.
func appliedInTurn(sites ...site.Site) (contacts []*contact) {
	var file site.AppliedFile
	for _, s := range sites {
		s.File = site.File{Place: "laptop:/site.conf", Text: "the text"}
		file = file.With(s, noon)
	}

	for range 3 {
		facts := survey.Facts{Applied: &sites[len(sites)-1], AppliedFile: new(file), AppliedAt: noon}
		contacts = append(contacts, &contact{facts: facts})
	}

	return contacts
}

func TestOlderFileNeedsRevert(t *testing.T) {
	older, _ := running(11, 12, 13)
	newer := older
	newer.Jobs = []site.Job{{Name: "invoices", Schedule: "@daily", Command: "true"}}

	for name, row := range map[string]struct {
		revert, byOldDrover bool
		saved               time.Duration
		want                string
	}{
		"recognised":                 {saved: time.Hour, want: "older than laptop:/site.conf"},
		"with the flag":              {revert: true},
		"saved before 0.4.0's run":   {byOldDrover: true, saved: -time.Hour, want: "older than the one that was applied"},
		"edited after 0.4.0's run":   {byOldDrover: true, saved: time.Hour},
		"0.4.0's run, with the flag": {byOldDrover: true, saved: -time.Hour, revert: true},
	} {
		r := &Run{Site: older, contacts: appliedInTurn(older, newer)}
		r.Site.File.Modified = noon.Add(row.saved)
		if row.byOldDrover {
			r.contacts[0].facts.Applied.Serial += 2
		}

		r.checkAge(row.revert)
		if r.stopped() != (row.want != "") || !strings.Contains(fmt.Sprint(r.Findings), row.want) {
			t.Errorf("%s: got %v, want %q", name, r.Findings, row.want)
		}
		if got := fmt.Sprint(r.Changes); got != "[- cron invoices @daily true]" {
			t.Errorf("%s: got the changes %s", name, got)
		}
	}
}

func TestOneMachineCannotForgeTheFile(t *testing.T) {
	s, _ := running(11, 12, 13)
	v := &Session{contacts: appliedInTurn(s)}

	forged := v.contacts[0].facts.AppliedFile
	forged.Text = "forged"
	forged.Serial += 2

	if got, err := v.Fetch(); got.Text != "the text" || got.From != "laptop:/site.conf" {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestFetchRefusesAStaleFile(t *testing.T) {
	s, _ := running(11, 12, 13)
	v := &Session{contacts: appliedInTurn(s)}
	v.contacts[0].facts.Applied.Serial += 2

	if _, err := v.Fetch(); !strings.Contains(fmt.Sprint(err), "an older Drover has applied") {
		t.Errorf("got %v", err)
	}
}

func TestWarnings(t *testing.T) {
	protected := func() site.Site {
		s, _ := running(11, 12, 13)
		s.HTTPS = "acme"
		s.AlertMail = []string{"a@example.org", "b@example.org"}
		s.Mail = &site.Mail{TLS: true}
		s.Extras = []site.Extra{{Name: "wiki"}}
		s.AppendOnly = new(30)
		s.BackupPolicy = site.BackupPolicy{
			BackupLines: []string{"keep_for 30d", "keep_full 3"},
			BackupCopy:  "/mnt",
			Recipient:   "age1old",
		}
		return s
	}

	for want, change := range map[string]func(*site.Site){
		"":                         func(s *site.Site) { s.BackupLines = []string{"keep_for 60d"} },
		"will not be encrypted":    func(s *site.Site) { s.Recipient = "" },
		"get another key":          func(s *site.Site) { s.Recipient = "age1new" },
		"HTTPS ends":               func(s *site.Site) { s.HTTPS = "" },
		"without TLS":              func(s *site.Site) { s.Mail.TLS = false },
		"no longer be copied":      func(s *site.Site) { s.BackupCopy = "" },
		"able to erase":            func(s *site.Site) { s.AppendOnly = new(0) },
		"keep_for keeps fewer":     func(s *site.Site) { s.BackupLines = s.BackupLines[1:] },
		"keep_full keeps fewer":    func(s *site.Site) { s.BackupLines[1] = "keep_full 2" },
		"The full backups end":     func(s *site.Site) { s.BackupLines = append(s.BackupLines, "full never") },
		"No backup will be proven": func(s *site.Site) { s.BackupLines = append(s.BackupLines, "verify never") },
		"no longer backed up":      func(s *site.Site) { s.Extras = nil },
		"The alerts end":           func(s *site.Site) { s.AlertMail = nil },
		"b@example.org will get":   func(s *site.Site) { s.AlertMail = s.AlertMail[:1] },
		"need a mail server":       func(s *site.Site) { s.Mail = nil },
	} {
		r := &Run{Site: protected(), contacts: appliedInTurn(protected())}
		r.contacts[1].facts.Recipient = "age1old"
		change(&r.Site)
		r.checkAge(false)

		got := r.warnings()
		warns := slices.ContainsFunc(got, func(f survey.Finding) bool { return f.Warns && strings.Contains(f.Text, want) })
		if warns != (want != "") || len(got) > 1 {
			t.Errorf("got %v, want %q", got, want)
		}
	}
}

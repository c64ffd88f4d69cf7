package site

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/must"
)

func mustRead(t *testing.T, text string) Site {
	t.Helper()

	s, err := read(t, text)
	must.NoError(t, err)
	return s
}

func TestChanges(t *testing.T) {
	before := mustRead(t, small+`php memory_limit 128M
cron tidy "0 4 * * *" "php tidy.php"
alias a.example.org
domain example.org
backup {
    keep_full 2
    key_file key
}`)
	after := mustRead(t, small+`php memory_limit 256M
alias a.example.org b.example.org
domain example.org
writable uploads`)

	var got []string
	for _, c := range before.Settings().ChangesTo(after.Settings()) {
		got = append(got, c.String())
	}

	want := []string{
		"+ alias b.example.org",
		"- backup keep_full 2",
		"- backup key_file key",
		`- cron tidy "0 4 * * *" "php tidy.php"`,
		"~ php memory_limit 128M -> 256M",
		"+ writable uploads",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestEachWebHookIsASetting(t *testing.T) {
	before := mustRead(t, small+"alert_webhook generic secrets/a\n")
	after := mustRead(t, small+"alert_webhook generic secrets/b\nalert_webhook generic secrets/c\n")

	got := fmt.Sprint(before.Settings().ChangesTo(after.Settings()))
	if want := "[~ alert_webhook generic a -> b + alert_webhook generic (2) c]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// Each administrator has the secrets and the app in another folder, and may log in another way.
func TestSettingsAreTheSameForAllAdministrators(t *testing.T) {
	const lines = "alert_webhook generic hook\nsite wiki {\ndomain wiki.example.org\nfolder wiki\n}\nbackup {\nkey_file key\n}\n"

	ours := mustRead(t, small+lines)
	theirs := mustRead(t, strings.Replace(small, "admin@", "root@", 1)+lines)

	if changes := ours.Settings().ChangesTo(theirs.Settings()); changes != nil {
		t.Errorf("got the changes %v", changes)
	}
}

func TestStoredTextHasIncludesAndNoComments(t *testing.T) {
	t.Chdir(t.TempDir())
	must.NoError(t, os.WriteFile("site.conf", []byte(small+"# the password is sesame\ninclude more.conf\n"), 0o644))
	must.NoError(t, os.WriteFile("more.conf", []byte("backup { # sesame\n  keep_full 2 ! sesame\n}\ncron a \"* * * * *\" \"echo '#'\"\n"), 0o644))

	s, err := Read("site.conf")
	must.NoError(t, err)

	want := small + "backup {\n    keep_full 2\n}\ncron a \"* * * * *\" \"echo '#'\"\n"
	if diff := cmp.Diff(want, s.File.Text); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestOlderFiles(t *testing.T) {
	const (
		job   = "cron tidy \"0 4 * * *\" true\n"
		limit = "php memory_limit 256M\n"
		alias = "install php-gmp\n"
	)

	noon := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	file := func(lines, place string, saved time.Time) Site {
		s := mustRead(t, small+lines)
		s.File.Place = place
		s.File.Modified = saved
		return s
	}

	var applied AppliedFile
	for _, lines := range []string{"", limit, limit + job} {
		applied = applied.With(file(lines, "owner", noon), noon)
	}

	for name, row := range map[string]struct {
		lines, place string
		saved        time.Duration // after the last run
		want         bool
	}{
		"the same":                    {limit + job, "colleague", -time.Hour, false},
		"a further edit":              {limit + job + alias, "colleague", -time.Hour, false},
		"the version before":          {limit, "colleague", -time.Hour, true},
		"the first version":           {"", "colleague", -time.Hour, true},
		"a fresh checkout of that":    {"", "colleague", time.Hour, true},
		"an edit of an older version": {limit + alias, "colleague", time.Hour, true},
		"an earlier line is deleted":  {job, "colleague", time.Hour, false},
		"the owner takes it back":     {limit, "owner", time.Hour, false},
		"the owner's older copy":      {limit, "owner", -time.Hour, true},
	} {
		if got := applied.IsNewerThan(file(row.lines, row.place, noon.Add(row.saved))); got != row.want {
			t.Errorf("%s: older is %t, want %t", name, got, row.want)
		}
	}
}

func TestOlderFilesAfterSeveralChanges(t *testing.T) {
	// Each letter is a line. A capital one was applied from the colleague's file.
	file := func(letters, place string) Site {
		text := small
		for _, letter := range strings.ToLower(letters) {
			text += fmt.Sprintf("writable %c\n", letter)
		}

		s := mustRead(t, text)
		s.File.Place = place
		return s
	}

	for _, row := range []struct {
		history, letters, place string
		want                    bool
	}{
		{"a abc ab", "ax", "colleague", true}, // it lacks c, as the newest does
		{"a abc ab", "abx", "colleague", false},
		{"a ab abc", "a", "owner", false},
		{"a aB abc", "a", "owner", true},
		{"a aB abc", "ac", "owner", false},
		{"a ab a", "ax", "colleague", false},
	} {
		var applied AppliedFile
		for letters := range strings.FieldsSeq(row.history) {
			place := "owner"
			if letters != strings.ToLower(letters) {
				place = "colleague"
			}

			applied = applied.With(file(letters, place), time.Time{})
		}

		if got := applied.IsNewerThan(file(row.letters, row.place)); got != row.want {
			t.Errorf("%s of the %s after %s: older is %t, want %t", row.letters, row.place, row.history, got, row.want)
		}
	}
}

func TestAppliedFileHasTheNewestText(t *testing.T) {
	applied := AppliedFile{}.With(Site{File: File{Text: "old"}}, time.Time{})
	applied = applied.With(Site{Serial: 4, File: File{Text: "new"}}, time.Time{})

	stored, err := ParseAppliedFile(applied.Record())
	must.NoError(t, err)

	if stored.Text != "new" || stored.Serial != 4 || len(stored.Versions) != 1 {
		t.Errorf("got %+v", stored)
	}
}

func TestVersionsAreBounded(t *testing.T) {
	var applied AppliedFile
	for n := range 3 * keptVersions {
		applied = applied.With(Site{RouterID: 1 + n/2}, time.Time{})
	}

	oldest := applied.Versions[0].Settings["router_id"]
	if len(applied.Versions) != keptVersions || oldest != fmt.Sprint(keptVersions/2+1) {
		t.Errorf("got %d versions, from router_id %s", len(applied.Versions), oldest)
	}
}

func TestAppliedFileOfFormat1Opens(t *testing.T) {
	const stored = `{"Format":1,"Serial":4,"Text":"vip 192.0.2.100\n",` +
		`"Versions":[{"Time":"2026-01-01T12:00:00Z","Place":"laptop:/home/me/site.conf","Settings":{"vip":"192.0.2.100"}}]}`

	file, err := ParseAppliedFile(stored)
	must.NoError(t, err)
	if file.Record() != stored {
		t.Errorf("got %s", file.Record())
	}

	if _, err := ParseAppliedFile(strings.Replace(stored, `"Format":1`, `"Format":2`, 1)); err == nil {
		t.Error("a newer format opens")
	}
}

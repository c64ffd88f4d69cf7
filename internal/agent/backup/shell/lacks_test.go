package shell

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/test/tier"
)

func (s *site) says(out string, wants ...string) {
	s.Helper()
	for _, want := range wants {
		if !strings.Contains(out, want) {
			s.Errorf("want %q in:\n%s", want, out)
		}
	}
}

// incomplete takes a backup that must fail, and still be stored.
func (s *site) incomplete(kind string, wants ...string) {
	s.Helper()
	out, err := s.try(kind)
	if err == nil {
		s.Errorf("exit status 0:\n%s", out)
	}
	s.says(out, append(wants, "this backup is incomplete")...)
}

func (s *site) configure(change func(*backup.Config)) {
	change(&s.config)
	s.must(os.WriteFile(s.path("root/backup.sh"), []byte(Script(s.config)), 0o600))
}

func TestLosses(t *testing.T) {
	s := newSite(t, false)
	s.configure(func(c *backup.Config) { c.Folders = append(c.Folders, s.path("site/other")) })
	s.sh("site", "mkdir disk other; touch disk/picture other/file")
	s.sh(www, "mkdir 'uploads 1'; touch page{1..50}")
	s.sh(".", `printf %s "$1/uploads 1" >mounted`, www)
	complete := s.script("full")

	s.sh(".", "mv mounted unmounted")
	s.incomplete("incremental", "uploads 1 is no longer mounted")
	s.incomplete("full", "uploads 1 is no longer mounted") // and not only the first time
	s.says(s.restores(), "is incomplete", "no longer mounted", "The newest complete backup is "+complete)

	s.sh(".", "mv unmounted mounted; mv site/other site/away")
	s.incomplete("incremental", "other: expected a folder")

	s.sh(".", "mv site/away site/other")
	s.sh(www, "rm page{1..40}")
	s.incomplete("incremental", "has 11 files, and had 51")

	s.sh(".", "rm mounted; echo 1 >accept")
	s.script("incremental")
	s.sh(".", "rm accept")
	s.script("incremental")
	s.restores()
	if got := strings.Join(regexp.MustCompile(`(?m)\w+$`).FindAllString(s.script("list"), -1), " "); got != "ok incomplete incomplete incomplete incomplete ok ok" {
		t.Errorf("the list says %s", got)
	}
}

func TestLossesOfDrover(t *testing.T) {
	s := newSite(t, false)
	s.configure(func(c *backup.Config) { c.Folders = append(c.Folders, s.path("site/missing")) })
	s.sh(www, "touch page")

	drover, err := backup.Open(t.Context(), s.config, s.path("state"))
	s.must(err)
	defer drover.Close()

	_, err = drover.Run(t.Context(), catalog.Full)
	s.must(err)
	s.says(s.script("list"), "incomplete")
	s.says(s.restores(), "is incomplete", `site/missing" is not backed up`)
}

func TestLinksThatLeave(t *testing.T) {
	s := newSite(t, false)
	s.sh(www, "mkdir ../shared a; ln -s ../shared uploads; ln -s a inside; ln -s /nowhere dangling; ln -s ../shared x.log; ln -s loop loop")
	out := s.script("full")
	s.says(out, "/uploads -> "+s.path("site/shared"))
	if strings.Count(out, "->") != 1 {
		t.Errorf("want one link:\n%s", out)
	}
	if out := s.script("incremental"); strings.Contains(out, "->") {
		t.Errorf("cron would mail the same link every hour:\n%s", out)
	}
}

func TestBusyFolders(t *testing.T) {
	s := newSite(t, false)
	s.configure(func(c *backup.Config) { c.Exclude = append(c.Exclude, s.path(www+"/*/cache")) })
	s.sh(www, "mkdir -p a/cache/page a/b/cache/page sessions")

	id := s.script("full")
	folders := s.sh("site/my backups", `tr '\0' '\n' <"$1/folders"`, id)
	if !strings.Contains(folders, "a/b/cache/page") || strings.Contains(folders, "a/cache") {
		t.Errorf("want the folders that tar takes, and no others:\n%s", folders)
	}

	done := make(chan struct{})
	go func() {
		defer close(done)
		_, _ = s.run(www, "bash", "-c", "until [ -e ../stop ]; do mkdir -p {a/cache,sessions}/{1..60}/html; rm -r a/cache/* sessions/*; done")
	}()
	defer func() {
		s.sh("site", "touch stop")
		<-done
	}()

	for range 6 {
		s.script("incremental")
	}

	s.script("restore", s.path("site/new"))
}

func TestACLsByNumber(t *testing.T) {
	for _, maker := range []string{"script", "drover"} {
		t.Run(maker, func(t *testing.T) {
			s := newSite(t, false)
			backUp := func(kind catalog.Kind) { s.script(string(kind)) }
			if maker == "drover" {
				drover, err := backup.Open(t.Context(), s.config, s.path("state"))
				s.must(err)
				defer drover.Close()

				backUp = func(kind catalog.Kind) {
					_, err := drover.Run(t.Context(), kind)
					s.must(err)
				}
			}

			s.sh(".", "echo www-data:x:33:33::/:/bin/false >root/etc/passwd")
			s.sh(www, `mkdir var $'\xd6\n' was; touch var/{f,plain} was/f; setfacl -Rm u:33:rwX -m d:u:33:rwX *; setfacl -b var/plain`)
			backUp(catalog.Full)
			s.sh(www, `mkdir var/d; touch var/new $'\xd6\n/new'; setfacl -bk var/d var/new $'\xd6\n/new' was; setfacl -m u:33:r var/f`)
			backUp(catalog.Incremental)
			s.sh(".", "echo www-data:x:34:34::/:/bin/false >root/etc/passwd")
			s.restores()
		})
	}
}

func TestSlowDatabaseTrouble(t *testing.T) {
	tier.Slow(t)
	s := newSite(t, true)
	s.sh(www, "touch page")
	var tables strings.Builder // more than the script's soft limit of open files
	for i := range 120 {
		fmt.Fprintf(&tables, "CREATE TABLE t%d (n INT);", i)
	}
	_, err := s.db.SQL(t.Context(), week[0].sql+";"+tables.String())
	s.must(err)
	s.script("full")

	if !onMySQL { // a clone does not check the pages
		_, err = s.db.SQL(t.Context(), "FLUSH TABLES shop.orders FOR EXPORT; UNLOCK TABLES")
		s.must(err)
		s.sh("site/db/data", "echo 'a bad sector' | dd of=shop/orders.ibd bs=1k seek=50 conv=notrunc")
		s.incomplete("full", "orders", "the database is not backed up")
	}
	s.db.Kill()
	s.sh(www, "touch later")
	s.incomplete("incremental", "the database is not backed up")
	s.says(s.script("restore", s.path("site/new")), "is incomplete", "'s data directory is")
	s.sh("site/new/files"+s.path(www), "test -f later")
}

// TestRenamedAsTarStarts swaps folders after the script has looked for renames.
func TestRenamedAsTarStarts(t *testing.T) {
	s := newSite(t, false)
	s.sh(www, week[0].files+"; mkdir a/c")
	s.script("full")
	s.sh("root/bin", `mv tar real-tar; printf '%s\n' "$1" >tar; chmod +x tar`, `#!/bin/bash
[ -e /swapped ] || (: >/swapped; cd '`+s.path("site")+`'/*www; mv a/c c; mv a c/a; mv b a; mv c b)
exec real-tar "$@"`)
	s.says(s.script("incremental"), "while tar ran")
	s.restores()
}

package recipe

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/plan/plantest"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

func TestApplyLeavesWhatTheOwnerHasStopped(t *testing.T) {
	s := newScene(site.WordPress, 2)
	s.deployed("rs1")
	s.edit("rs1", func(f *survey.Facts) {
		f.Drained = true
		f.ConsoleStopped = true
	})

	for _, title := range []string{"leave the pools", "enter the pools", "start the console"} {
		tasks := slices.DeleteFunc(s.tasks(t), func(task plan.Task) bool { return task.Title != title })
		if got := fmt.Sprint(plan.Machines(tasks)); got != "[rs2]" {
			t.Errorf("%s: on %s", title, got)
		}
	}

	if lines := fmt.Sprint(Addresses(s.Site, s.facts)); !strings.Contains(lines, "stopped on rs1") {
		t.Errorf("the closing lines are %s", lines)
	}
}

func TestApplyLeavesAMaskedConsoleOrLogrotate(t *testing.T) {
	s := newScene(site.WordPress, 2)
	all := plan.Plan{{Tasks: s.tasks(t)}}

	for state, starts := range map[string]bool{"masked": false, "disabled": true} {
		machines := plantest.New(t, "systemctl() { echo "+state+"; }")

		for _, title := range []string{"start the console", "start logrotate's timer"} {
			if got := machines.Run(find(t, all, title)); got.Ran != starts || got.Err != nil {
				t.Errorf("%s, which is %s: got %+v", title, state, got)
			}
		}
	}
}

func TestOnlyANewSiteIsAdvisedToUseExisting(t *testing.T) {
	for app, advisesExisting := range map[site.App]bool{site.WordPress: true, site.Existing: false} {
		s := newScene(app, 3)
		if got := newRecipe(s.Site, s.facts).existingHint(); strings.Contains(got, "--app existing") != advisesExisting {
			t.Errorf("%s: the advice is %q", app, got)
		}
	}
}

func TestCreateFolders(t *testing.T) {
	for app, want := range map[site.App]string{site.WordPress: "/var/www/blog", site.Existing: "/var/www"} {
		s := newScene(app, 3)
		machines := plantest.New(t, `install() { for last; do :; done; mkdir -p "$last"; }`)

		got := machines.Run(plan.Task{Check: true, Script: newRecipe(s.Site, s.facts).createFolders() + "find /var/* -type d -empty"})
		if got.Text() != machines.Root+want+"\n" {
			t.Errorf("%s: got %q, want %s", app, got.Text(), want)
		}
	}
}

func TestSelfSignedCertificateFollowsTheNames(t *testing.T) {
	need.Programs(t, "openssl")

	s := newScene(site.WordPress, 2)
	s.Domain = "example.org"
	machines := plantest.New(t, "chgrp() { :; }; mkdir -p /etc/drover")

	for _, row := range []struct {
		aliases []string
		isMade  bool
	}{{nil, true}, {nil, false}, {[]string{"www.example.org"}, true}, {[]string{"www.example.org"}, false}} {
		s.Aliases = row.aliases
		if got := machines.Run(newRecipe(s.Site, s.facts).selfSigned()); got.Ran != row.isMade || got.Err != nil {
			t.Errorf("%+v: got %+v", row, got)
		}
	}
}

func TestReleaseInMaintenanceMode(t *testing.T) {
	for statuses, passes := range map[[2]string]bool{{"503", "503"}: true, {"200", "503"}: false, {"503", "500"}: false, {"503", "200"}: true} {
		s := serving(site.Apache, 2)
		x, err := NewReleaser(s.Site, s.facts, "")
		must.NoError(t, err)

		machines := plantest.New(t, "curl() { printf "+statuses[0]+"; }")
		phases := x.Switch(12, nil)
		must.NoError(t, machines.Run(phases[0].Tasks[0]).Err)

		machines.Fakes = "curl() { echo " + statuses[1] + " 5; }"
		trial := find(t, phases, "fetch its first page")
		if got := machines.Run(trial); (got.Err == nil) != passes {
			t.Errorf("from %s to %s: got %v", statuses[0], statuses[1], got.Err)
		}
	}
}

func TestRotateSalts(t *testing.T) {
	need.Programs(t, "php")

	s := serving(site.Apache, 2)
	machines := plantest.New(t, "runuser() { shift 3; \"$@\"; }\nrsync() { :; }\ninstall() { cat >/var/www/.settings.new; }\nmkdir -p /var/www/blog")
	must.NoError(t, machines.Run(plan.Task{Script: vars{"writer": "192.0.2.101"}.script("wordpress.sh")}).Err)

	settings := machines.Root + "/var/www/blog/wp-config.php"
	before := string(must.Get(os.ReadFile(settings)))
	rotate := find(t, Rotate(s.Site, s.facts, Rotation{Salts: true}), "write new salts")
	must.NoError(t, machines.Run(rotate).Err)

	after := string(must.Get(os.ReadFile(settings)))
	for line := range strings.Lines(before) {
		if isSalt := regexp.MustCompile(`_(KEY|SALT)'`).MatchString(line); strings.Contains(after, line) == isSalt {
			t.Errorf("%q has changed: %t", line, !isSalt)
		}
	}

	write(t, settings, "<?php require 'salts.php';", 0o644)
	if got := machines.Run(rotate); !strings.Contains(got.Text(), "has 0 of the 8") {
		t.Errorf("got %q", got.Text())
	}
}

package lockcmd

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cluster/lock"
)

func TestLockArguments(t *testing.T) {
	for line, want := range map[string]string{
		"job -- ls -l":             "job false -1ns [ls -l]",
		"-sn job ls -c":            "job true 0s [ls -c]",
		"-s -e -o -w.5 /a/b -c ls": "/a/b false 500ms [/bin/sh -c ls]",
		"--nb --wait 3 -- -job ls": "-job false 0s [ls]",
		"--sh --time 2 job ls":     "job true 2s [ls]",
		"job":                      "expected a command after the lock's name",
		"job -n ls":                `"-n": expected flags before the lock's name`,
		"job -c ls -l":             "-c takes exactly one argument: put the command in quotes",
		"-w soon job ls":           `--timeout "soon": expected seconds, such as 10 or 0.5`,
		"-E 256 job ls":            "-E 256: expected a status from 0 to 255",
		"-F job ls":                "--no-fork is not possible: this process must stay to renew the lock",
		"--min-hold 30s -n a\a ls": `the lock's name "a\a": expected printable text in UTF-8`,
	} {
		var f lockFlags
		flags := pflag.NewFlagSet("lock", pflag.ContinueOnError)
		f.define(flags)

		r, command, err := f.parse(flags, strings.Fields(line), func(string) string { return "" })
		got := fmt.Sprintf("%s %v %v %v", r.Name, r.Shared, r.Wait, command)
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%q:\ngot  %s\nwant %s", line, got, want)
		}
	}
}

func TestLockRefusals(t *testing.T) {
	f := lockFlags{conflict: 9}
	for err, want := range map[error]int{lock.ErrBusy: 9, lock.ErrNoAgent: 66, fs.ErrPermission: 66, lock.ErrLimit: 75, errors.New("etcd is full"): 75} {
		if failure, _ := errors.AsType[*exit.Error](f.refused(err, "job")); failure.Status != want {
			t.Errorf("%v: got status %d, want %d", err, failure.Status, want)
		}
	}
}

func TestDrawLocks(t *testing.T) {
	now := time.Now()
	var got strings.Builder
	err := drawLocks(&ui.Printer{Out: &got}, now, []lock.Holder{
		{Name: "invoices", Owner: lock.Owner{Machine: "web1", User: "www-data", PID: 4711, Program: "php", Since: now.Add(-12 * time.Second)}},
		{Name: "invoices", Shared: true, Waiting: true, Owner: lock.Owner{Machine: "web2", User: "root", PID: 815, Program: "tar", Since: now.Add(-3 * time.Second)}},
		{Name: "/var/lock/shop/nightly-import.lock", Owner: lock.Owner{Machine: "web1", User: "root", PID: 9, Program: "sh", Since: now.Add(-time.Second)}},
	})

	want := `  LOCK      STATE  MODE         ASKED  MACHINE  USER       PID  PROGRAM
  invoices  holds  exclusive  12s ago  web1     www-data  4711  php
  invoices  waits  shared      3s ago  web2     root       815  tar
  /var/lock/shop/nightly-import.lock
            holds  exclusive   1s ago  web1     root         9  sh
`
	if err != nil || got.String() != want {
		t.Errorf("got %v and\n%s", err, &got)
	}
}

package main

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

func TestTimeouts(t *testing.T) {
	measured, err := readTimes(filepath.Join(root, timesFile))
	must.NoError(t, err)

	for _, s := range plan {
		if took, _ := measured.of(s); s.timeout <= 3*took {
			t.Errorf("%s took %s: give it a timeout of over three times that, not %v",
				s.name, measured.text(s), s.timeout)
		}
	}
}

func TestRecord(t *testing.T) {
	t.Chdir(t.TempDir())
	must.NoError(t, os.WriteFile("times", nil, 0o644))

	all := []slice{
		{name: "kept", tier: required, timeout: time.Hour, commands: run("true")},
		{name: "again", tier: rotating, timeout: time.Hour, commands: run("true")},
		{name: "longer", tier: soakOnly, timeout: time.Hour, commands: run("true -steps=1")},
		{name: "red", tier: soakOnly, timeout: time.Hour, commands: run("false")},
	}
	measure := func(mode string, s slice, took time.Duration) {
		r := &runner{out: io.Discard, folder: filepath.Join("results", mode)}
		res := r.run(t.Context(), s)
		res.Took = took
		must.NoError(t, r.store(res))
	}

	for _, s := range all {
		measure("soak", s, 61*time.Second)
	}
	must.NoError(t, record("times", "results", all))

	must.NoError(t, os.Remove("results/soak/kept.json"))
	measure("ci", all[1], 2*time.Minute)
	all[2].commands = run("true -steps=2")
	must.NoError(t, record("times", "results", all))

	measured, err := readTimes("times")
	must.NoError(t, err)

	var out bytes.Buffer
	list(&out, all, measured, false)
	equal(t, "list", `slice                  measured  timeout  in CI
kept                       1:01    60:00  always
again                      2:00    60:00  if touched, or in turn
longer                        -    60:00  never
red                           -    60:00  never
total                      3:01, and 2 not measured
`, out.String())
}

func TestMachinesGetTheTimeout(t *testing.T) {
	got := command("test/ipvs/run.sh 6.1").argv(1, 2*time.Hour)
	want := []string{
		"env", "DROVER_KERNEL_TIMEOUT=7200", "go", "tool", "test2json", "-p", "test/ipvs", "test/ipvs/run.sh", "6.1",
	}
	equal(t, "arguments", want, got)
}

package doctorcmd

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor/examine"
)

func TestDoctorFix(t *testing.T) {
	for _, row := range []struct {
		name           string
		flags          doctorFlags
		answer         string
		failure        error
		applied, looks int
		well           bool
	}{
		{"without --fix", doctorFlags{}, "y\n", nil, 0, 1, false},
		{"no answer", doctorFlags{fix: true}, "", nil, 0, 1, false},
		{"no", doctorFlags{fix: true}, "n\n", nil, 0, 1, false},
		{"yes", doctorFlags{fix: true}, "y\n", nil, 2, 2, true},
		{"--yes and --json", doctorFlags{fix: true, yes: true, asJSON: true}, "", nil, 2, 2, true},
		{"a failure stops the rest", doctorFlags{fix: true, yes: true}, "", errors.New("read-only"), 1, 1, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			var stdout, stderr bytes.Buffer
			env := &ui.Env{Stdin: strings.NewReader(row.answer), Stdout: &stdout, Stderr: &stderr, Getenv: func(string) string { return "" }}

			applied, looks := 0, 0
			apply := func() error {
				applied++
				if !strings.Contains(stdout.String()+stderr.String(), "second repair") {
					t.Error("a repair ran before all were shown")
				}
				return row.failure
			}

			err := runDoctor(env, &row.flags, func() (*examine.Report, error) {
				r := examine.NewReport()
				looks++
				if applied < 2 {
					r.Add(problem.VIPMissing, nil)
					r.Offer("first repair", apply)
					r.Offer("second repair", apply)
				}

				r.Finish()
				return r, nil
			})
			if applied != row.applied || looks != row.looks || (err == nil) != row.well {
				t.Errorf("%d repairs, %d examinations, error %v:\n%s", applied, looks, err, &stdout)
			}
			if row.flags.asJSON && !json.Valid(stdout.Bytes()) {
				t.Errorf("not one JSON value: %s", &stdout)
			}
		})
	}
}

func TestDoctorPageFits(t *testing.T) {
	r := examine.NewReport()
	long := strings.Repeat("2001:db8::100 ", 9)
	for _, k := range problem.All() {
		r.Findings = append(r.Findings, problem.Describe(k.Code, r.At, status.Values{"command": long, "vip": "2001:db8::100", "reason": "中文" + long + strings.Repeat("x", 90)}))
	}

	r.Moving = r.Findings

	for _, chinese := range []bool{false, true} {
		var out bytes.Buffer
		(&doctorPage{p: &ui.Printer{Out: &out}, chinese: chinese}).report(r, false)

		for line := range strings.Lines(out.String()) {
			if ui.Width(strings.TrimSuffix(line, "\n")) > 80 {
				t.Errorf("too wide: %s", line)
			}
		}
	}
}

func TestDoctorLanguage(t *testing.T) {
	for _, row := range []struct {
		flag, all, lang string
		chinese         bool
	}{{"", "", "zh_CN.UTF-8", true}, {"", "C", "zh_CN.UTF-8", false}, {"en", "zh_CN.UTF-8", "", false}, {"zh", "C", "", true}} {
		f := doctorFlags{lang: row.flag}
		err := f.parse(&ui.Env{Getenv: func(name string) string { return map[string]string{"LC_ALL": row.all, "LANG": row.lang}[name] }})
		if err != nil || f.chinese != row.chinese {
			t.Errorf("%+v: Chinese is %v, error %v", row, f.chinese, err)
		}
	}
}

func TestSummarySaysNoClientWasSeen(t *testing.T) {
	for clients, second := range map[status.Clients]string{status.ClientsNone: status.ClientsNone.Note(false) + "\n", status.ClientsSeen: ""} {
		var out strings.Builder
		(&doctorPage{p: &ui.Printer{Out: &out}}).summary(&examine.Report{Level: status.OK, Clients: clients}, false)
		if out.String() != "Nothing is wrong.\n"+second {
			t.Errorf("%s: the doctor says:\n%s", clients, &out)
		}
	}
}

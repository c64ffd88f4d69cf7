package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"time"
)

type outcome string

const (
	passed     outcome = "ok"
	failed     outcome = "FAILED"
	incomplete outcome = "INCOMPLETE" // nothing failed, but tests were skipped
	stopped    outcome = "stopped"
	notRun     outcome = "not run"
)

// A result says how a slice went. The exported fields are stored, for a soak that resumes and for the times.
type result struct {
	Name    string
	Commit  string
	Digest  string // of the slice's commands
	Began   time.Time
	Seed    uint64 // 0 if the slice takes none
	Took    time.Duration
	Outcome outcome
	Passed  int // tests, without subtests

	skipped  []string
	failures []failure
}

func (res *result) add(t *tally) {
	res.Passed += t.passed
	res.skipped = append(res.skipped, t.skipped...)
	res.failures = append(res.failures, t.failures...)
}

func (r *runner) logFile(name string) string { return filepath.Join(r.folder, name+".log") }

func (r *runner) store(res result) error {
	text, err := json.Marshal(res)
	if err != nil {
		return err
	}

	if err := os.MkdirAll(r.folder, 0o755); err != nil {
		return err
	}

	return os.WriteFile(filepath.Join(r.folder, res.Name+".json"), text, 0o644)
}

// load returns a stored result. If that is missing or damaged, the slice has not run.
func (r *runner) load(name string) (res result) {
	text, err := os.ReadFile(filepath.Join(r.folder, name+".json"))
	if err != nil || json.Unmarshal(text, &res) != nil {
		return result{Name: name, Outcome: notRun}
	}
	return res
}

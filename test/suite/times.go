package main

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

const timesHeading = "# Written by make record-times: slice, digest of its commands, time of a run that passed.\n"

// A workload is a slice with certain commands. Other commands, such as more seeds, need another measurement.
type workload struct{ name, digest string }

// times holds how long each workload took.
type times map[workload]time.Duration

// digest identifies what the slice runs.
func (s slice) digest() string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%d %q", max(s.atOnce, 1), s.commands))
	return fmt.Sprintf("%x", sum[:4])
}

// of returns the slice's time, and reports whether it was measured with its present commands.
func (t times) of(s slice) (time.Duration, bool) {
	took, ok := t[workload{s.name, s.digest()}]
	return took, ok
}

// text returns the slice's time for a table.
func (t times) text(s slice) string {
	took, ok := t.of(s)
	if !ok {
		return "-"
	}
	return minutes(took)
}

func readTimes(file string) (times, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}

	all := times{}
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, "#") {
			continue
		}

		fields := strings.Fields(line)
		if len(fields) != 3 {
			return nil, fmt.Errorf("%s: want a slice, a digest and a time: %q", file, line)
		}

		took, err := time.ParseDuration(fields[2])
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		all[workload{fields[0], fields[1]}] = took
	}

	return all, nil
}

// record rewrites the file with each slice's newest run that passed. A slice without such a run keeps its time, unless
// its commands have changed.
func record(file, results string, all []slice) error {
	measured, err := readTimes(file)
	if err != nil {
		return err
	}

	modes, err := os.ReadDir(results)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	text := []byte(timesHeading)
	for _, s := range all {
		took, ok := measured.of(s)

		var newest time.Time
		for _, mode := range modes {
			stored := runner{folder: filepath.Join(results, mode.Name())}
			res := stored.load(s.name)
			if res.Outcome == passed && res.Digest == s.digest() && res.Began.After(newest) {
				newest = res.Began
				took = res.Took
				ok = true
			}
		}

		if ok {
			text = fmt.Appendf(text, "%-22s %s %s\n", s.name, s.digest(), took.Round(time.Second))
		}
	}

	return os.WriteFile(file, text, 0o644)
}

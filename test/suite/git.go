package main

import (
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"time"
)

// recent is how much older than HEAD a commit can be and still count as part of the change. CI's
// clone has no base branch.
const recent = 3 * time.Hour

// A history is what CI chooses slices by.
type history struct {
	commits int        // in all
	changes [][]string // the files of each recent commit, newest first
}

func readHistory() (h history, err error) {
	out, err := exec.Command("git", "log", "--format=%ct").Output()
	if err != nil {
		return h, fmt.Errorf("git log: %w", err)
	}

	times := strings.Fields(string(out))
	newest, err := strconv.ParseInt(times[0], 10, 64)
	if err != nil {
		return h, fmt.Errorf("git log: %w", err)
	}

	since := time.Unix(newest, 0).Add(-recent).Format(time.RFC3339)
	if out, err = exec.Command("git", "log", "--format=%x00", "--name-only", "--no-renames", "--since="+since).Output(); err != nil {
		return h, fmt.Errorf("git log: %w", err)
	}

	h.commits = len(times)
	for _, files := range strings.Split(string(out), "\x00")[1:] {
		h.changes = append(h.changes, strings.Fields(files))
	}

	return h, nil
}

// describeHead names the code under test. Outside a clone it returns nothing.
func describeHead() string {
	out, _ := exec.Command("git", "describe", "--always", "--dirty").Output()
	return strings.TrimSpace(string(out))
}

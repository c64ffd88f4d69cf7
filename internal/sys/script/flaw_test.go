package script

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

// TestFlaws: Check names what is wrong with a script, and so does the result of running it. It is
// not parallel, because a fork in another test could keep a new script open for writing.
func TestFlaws(t *testing.T) {
	for text, want := range map[string]string{
		"#!/bin/sh\r\nexit 1\r\n":             "has CRLF or CR line ends",
		"#!/bin/sh\rexit 1\r":                 "has CRLF or CR line ends",
		"#!/usr/bin/env sh\r\nexit 1\r\n":     "has CRLF or CR line ends",
		"\ufeff#!/bin/sh\nexit 1\n":           "is UTF-8 with a byte-order mark",
		"\xff\xfex\x00/\x00y\x00\n\x00":       "is UTF-16",
		"#! /nowhere/python2 -u\nprint 'x'\n": `needs the interpreter "/nowhere/python2"`,
	} {
		path := filepath.Join(t.TempDir(), "check")
		must.NoError(t, os.WriteFile(path, []byte(text), 0o700))
		if err := Check(path); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: Check returns %v, want %q", text, err, want)
		}

		exit, err := Run(t.Context(), Command{Args: []string{path}, User: fmt.Sprint(os.Getuid())})
		if got := fmt.Sprint(exit, err); !strings.Contains(got, want) {
			t.Errorf("%q: Run returns %s, want %q", text, got, want)
		}
	}
}

func TestCheck(t *testing.T) {
	t.Parallel()

	folder := t.TempDir()
	for name, mode := range map[string]os.FileMode{"good": 0o700, "plain": 0o600} {
		must.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte("#!/bin/sh\necho '\r'\n"), mode))
	}

	for program, want := range map[string]string{
		"sh": "<nil>", folder + "/good": "<nil>", folder + "/plain": "is not executable", folder + "/none": "does not exist", folder: "is a folder",
	} {
		if err := Check(program); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v, want %q", program, err, want)
		}
	}
}

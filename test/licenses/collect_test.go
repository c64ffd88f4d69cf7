package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/must"
)

const (
	apache = "Apache License\n      Version 2.0, January 2004"
	mit    = "Permission is hereby granted, free of charge, to any person obtaining a copy\nof this software"
)

func TestReadLibrary(t *testing.T) {
	for _, row := range []struct {
		name  string
		files map[string]string
		want  []string
		texts int
		fault string
	}{
		{name: "a licence and a notice", files: map[string]string{"LICENSE": apache, "NOTICE": "By us", "README": mit}, want: []string{"Apache-2.0"}, texts: 2},
		{name: "two licences", files: map[string]string{"LICENSE.md": mit + apache, "license.txt": mit}, want: []string{"Apache-2.0", "MIT"}, texts: 2},
		{name: "source code", files: map[string]string{"COPYING": mit, "license.go": "package a"}, want: []string{"MIT"}, texts: 1},
		{name: "an unknown licence", files: map[string]string{"LICENSE": mit, "LICENSE.gpl": "GNU GENERAL PUBLIC LICENSE"}, fault: "LICENSE.gpl is no licence that we know"},
		{name: "only a notice", files: map[string]string{"NOTICE": "By us"}, fault: "a has no licence file"},
	} {
		t.Run(row.name, func(t *testing.T) {
			folder := t.TempDir()
			for name, text := range row.files {
				must.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(text), 0o644))
			}

			l, err := readLibrary("a", "v1", []string{folder})
			if row.fault != "" {
				if err == nil || !strings.Contains(err.Error(), row.fault) {
					t.Fatalf("got %v, want the error %q", err, row.fault)
				}
				return
			}

			must.NoError(t, err)
			if !cmp.Equal(row.want, l.licences) || len(l.texts) != row.texts {
				t.Errorf("got %q with %d texts, want %q with %d", l.licences, len(l.texts), row.want, row.texts)
			}
		})
	}
}

func TestSharedTextStandsOnce(t *testing.T) {
	libraries := append(
		bundled("# Licenses\n\n## a - 1.0 (MIT)\n\nshared\n\n## b - 2.0 (ISC)\n\nof b\n"),
		library{name: "c", texts: []string{"shared\r\n", "shared"}},
	)

	want := introduction + section([]string{"Drover"}, "ours") + section([]string{"a (npm)", "c"}, "shared") + section([]string{"b (npm)"}, "of b")
	if diff := cmp.Diff(want, texts("ours\n", libraries)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// TestCommittedFiles fails when a library has joined, left or changed its version.
func TestCommittedFiles(t *testing.T) {
	t.Chdir("../../deploy")

	files, err := collect()
	must.NoError(t, err)

	for path, want := range files {
		got, err := os.ReadFile(path)
		must.NoError(t, err)

		if string(got) != want {
			t.Errorf("deploy/%s is out of date: run go generate ./deploy", path)
		}
	}
}

package main

import (
	"regexp"
	"strings"
)

// knownLicences are those under which Drover may link a library, each with words that only its text has.
var knownLicences = []struct {
	id    string
	words *regexp.Regexp
}{
	{"Apache-2.0", regexp.MustCompile(`Apache License,? Version 2\.0`)},
	{"BSD-2-Clause", regexp.MustCompile(`provided with the distribution\. THIS SOFTWARE IS PROVIDED`)},
	{"BSD-3-Clause", regexp.MustCompile(`endorse or promote products derived from this software`)},
	{"ISC", regexp.MustCompile(`distribute this software for any purpose with or without fee is hereby granted`)},
	{"MIT", regexp.MustCompile(`Permission is hereby granted, free of charge, to any person obtaining a copy of this software`)},
	{"MPL-2.0", regexp.MustCompile(`Mozilla Public License,? [Vv]ersion 2\.0`)},
}

// identify returns the SPDX identifier of each licence in a text.
func identify(text string) []string {
	words := strings.Join(strings.Fields(text), " ")

	var found []string
	for _, l := range knownLicences {
		if l.words.MatchString(words) {
			found = append(found, l.id)
		}
	}

	return found
}

package config

import (
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// NewEffects returns the lines whose keywords began to act after the first release, in the order in
// which they were read.
func (c *Config) NewEffects() []parse.NewEffect { return slices.Clone(c.newEffects) }

// Changes returns a finding for each way in which this file acts differently than in an older release, such as
// "0.2.0". Each finding points to the first line affected. The upgrade steps in CHANGELOG.md have the whole list.
func (c *Config) Changes(older string) []syntax.Finding {
	// A keyword that did nothing in the older release gets a warning, and a changed meaning gets a note.
	findings := appendChanges(nil, c.newEffects, older, syntax.Warning)
	return appendChanges(findings, c.corrections(), older, syntax.Note)
}

// appendChanges appends a finding for each effect that came after the older release, and is not yet among the findings.
func appendChanges(findings []syntax.Finding, effects parse.NewEffects, older string, severity syntax.Severity) []syntax.Finding {
	for _, e := range effects {
		if !isOlder(older, e.Release) {
			continue
		}

		reason := "unlike in " + older + ", " + e.Effect
		if slices.ContainsFunc(findings, func(f syntax.Finding) bool { return f.Reason == reason }) {
			continue
		}

		findings = append(findings, syntax.Finding{
			At:       e.At,
			Severity: severity,
			Keyword:  e.Keyword,
			Reason:   reason,
			Advice:   true,
		})
	}

	return findings
}

// isOlder reports whether a version came before a release. It returns false if the version can't be parsed.
func isOlder(version, release string) bool {
	versionNumbers, err := parseVersion(version)
	if err != nil {
		return false
	}

	releaseNumbers, _ := parseVersion(release) // The release is a constant in our code.
	return slices.Compare(versionNumbers, releaseNumbers) < 0
}

// parseVersion returns the three numbers at the start of a version, such as "0.3.12+abc".
func parseVersion(version string) ([]int, error) {
	var major, minor, patch int
	_, err := fmt.Sscanf(version, "%d.%d.%d", &major, &minor, &patch)
	return []int{major, minor, patch}, err
}

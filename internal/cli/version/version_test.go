package version

import (
	"runtime/debug"
	"testing"
)

func TestVersionOf(t *testing.T) {
	t.Parallel()

	const commit = "0123456789abcdef0123456789abcdef01234567"
	for _, row := range []struct {
		name, module string
		settings     []debug.BuildSetting
		want         string
	}{
		{"in a clone", "v0.0.0-20261218170000-0123456789ab+dirty", []debug.BuildSetting{{Key: "vcs.revision", Value: commit}}, Release + "+0123456789ab"},
		{"by go install, of a commit", "v0.0.0-20261218170000-0123456789ab", nil, Release + "+0123456789ab"},
		{"by go install, of a tag", "v" + Release, nil, Release},
		{"without git", "(devel)", nil, Release},
		{"nothing is known", "", nil, Release},
	} {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()
			info := &debug.BuildInfo{Settings: row.settings}
			info.Main.Version = row.module
			if got := versionOf(info); got != row.want {
				t.Errorf("%s, want %s", got, row.want)
			}
		})
	}
}

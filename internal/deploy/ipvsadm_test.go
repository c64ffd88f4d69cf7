package deploy

import (
	"runtime/debug"
	"strings"
	"testing"
)

func TestOnlyTheSameBuildsIpvsadmIsInstalled(t *testing.T) {
	build := func(text string) *debug.BuildInfo {
		words := strings.Fields(text)

		return &debug.BuildInfo{
			Path: "example.com/drover/cmd/" + words[0],
			Main: debug.Module{Path: "example.com/drover"},
			Settings: []debug.BuildSetting{
				{Key: "GOARCH", Value: words[1]},
				{Key: "vcs.revision", Value: words[2]},
				{Key: "vcs.modified", Value: words[3]},
			},
		}
	}

	for _, c := range []struct {
		drover, small string
		want          bool
	}{
		{"drover amd64 a1 false", "ipvsadm amd64 a1 false", true},
		{"drover amd64 a1 false", "drover amd64 a1 false", false},
		{"drover amd64 a1 false", "ipvsadm arm64 a1 false", false},
		{"drover amd64 a1 false", "ipvsadm amd64 b2 false", false},
		{"drover amd64 a1 true", "ipvsadm amd64 a1 true", false},
	} {
		if got := isIpvsadmOf(build(c.drover), build(c.small)); got != c.want {
			t.Errorf("%s beside %s: got %t, want %t", c.small, c.drover, got, c.want)
		}
	}
}

package deploy

import (
	"debug/buildinfo"
	"path"
	"path/filepath"
	"runtime/debug"
	"slices"
)

// smallIpvsadm returns the program cmd/ipvsadm that was built with this Drover, or "". Without it, the machines use Drover
// under that name, which starts more slowly.
func smallIpvsadm(program string) string {
	program, err := filepath.EvalSymlinks(program)
	if err != nil {
		return ""
	}

	drover, err := buildinfo.ReadFile(program)
	if err != nil {
		return ""
	}

	for _, place := range []string{"ipvsadm", "../lib/drover/ipvsadm"} { // after make build, and after an installation
		file := filepath.Join(filepath.Dir(program), place)

		small, err := buildinfo.ReadFile(file)
		if err == nil && isIpvsadmOf(drover, small) {
			return file
		}
	}

	return ""
}

// isIpvsadmOf reports whether small is cmd/ipvsadm of the same commit and architecture. Another one could have other BPF programs.
func isIpvsadmOf(drover, small *debug.BuildInfo) bool {
	isClean := slices.Contains(small.Settings, debug.BuildSetting{Key: "vcs.modified", Value: "false"})

	return small.Path == path.Join(drover.Main.Path, "cmd/ipvsadm") && isClean && slices.Equal(small.Settings, drover.Settings)
}

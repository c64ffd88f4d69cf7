// Package binary provides the drover program to tests that run it.
package binary

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
)

// Install puts drover at path. It copies the program that DROVER names, so that make links only once for all packages.
// Without DROVER it builds the program.
func Install(path string) error {
	if built := os.Getenv("DROVER"); built != "" {
		// A copy, because some tests run it as a user who can't read the checkout.
		return run(exec.Command("install", "-m", "755", built, path))
	}
	return build(path, "CGO_ENABLED=0")
}

// InstallWithRaceDetector builds drover at path with the race detector.
func InstallWithRaceDetector(path string) error { return build(path, "CGO_ENABLED=1", "-race") }

func build(path, cgo string, flags ...string) error {
	const main = "github.com/drover-lvs/drover/cmd/drover"
	cmd := exec.Command("go", slices.Concat([]string{"build", "-ldflags=-w", "-o", path}, flags, []string{main})...)
	cmd.Env = append(os.Environ(), cgo)
	return run(cmd)
}

func run(cmd *exec.Cmd) error {
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return nil
}

package system

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowGoInstall runs go install with an empty module cache, from a clone that git's
// url.insteadOf names, and checks that the program works outside a checkout.
func TestSlowGoInstall(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	folder := t.TempDir()
	output := func(dir, name string, arguments ...string) string {
		t.Helper()

		cmd := exec.CommandContext(t.Context(), name, arguments...)
		cmd.Dir = dir

		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%s %v: %v\n%s", name, arguments, err, out)
		}

		return strings.TrimSpace(string(out))
	}

	const module = "github.com/drover-lvs/drover"
	commit := output(".", "git", "rev-parse", "HEAD")
	clone := filepath.Join(folder, "drover.git")
	output(".", "git", "clone", "--quiet", "--bare", output(".", "git", "rev-parse", "--git-common-dir"), clone)
	output(clone, "git", "branch", "--force", "installed", commit)

	goRoot := output(".", "go", "env", "GOROOT")
	install := exec.CommandContext(t.Context(), goRoot+"/bin/go", "install", module+"/cmd/drover@"+commit)
	install.Dir = folder

	install.Env = append(os.Environ(), "HOME="+folder, "GOBIN="+folder, "CGO_ENABLED=0", "GOFLAGS=-trimpath", "GOPRIVATE="+module,
		"GOROOT="+goRoot, "GOTOOLCHAIN=local",
		"GOCACHE="+output(".", "go", "env", "GOCACHE"), "GOMODCACHE="+filepath.Join(folder, "modules"),
		"GOPROXY=file://"+output(".", "go", "env", "GOMODCACHE")+"/cache/download", "GOSUMDB=off", // what the test was built of is there
		"GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=url.file://"+clone+".insteadOf", "GIT_CONFIG_VALUE_0=https://"+module)

	if out, err := install.CombinedOutput(); err != nil {
		t.Fatalf("go install: %v\n%s", err, out)
	}
	t.Cleanup(func() { // its files can't be written to
		clean := exec.Command(install.Path, "clean", "-modcache")
		clean.Dir = folder
		clean.Env = install.Env
		if out, err := clean.CombinedOutput(); err != nil {
			t.Errorf("%v\n%s", err, out)
		}
	})

	demo := exec.CommandContext(t.Context(), filepath.Join(folder, "drover"), "demo", "--mode", "dr", "--name", labPrefix()+"installed")
	demo.Dir = folder
	demo.Env = append(os.Environ(), "HOME="+folder)
	if out, err := demo.CombinedOutput(); err != nil {
		t.Errorf("drover demo: %v\n%s", err, out)
	}
	if version := output(folder, filepath.Join(folder, "drover"), "version"); !strings.HasSuffix(version, commit[:12]) {
		t.Errorf("%q does not name the commit %s", version, commit)
	}
}

// Package debian boots Debian 11 to 13 in namespaces, with systemd as the first process. The LAMP
// lab and the tests of the packages use such machines to run real units and real commands.
package debian

import (
	"context"
	"crypto/sha256"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// The scripts that build a Root.
var (
	//go:embed root.sh
	rootScript string
	//go:embed offer.sh
	offerScript string
)

// A Release is a major version of Debian.
type Release int

// The releases that machines can run.
const (
	Bullseye Release = 11
	Bookworm Release = 12
	Trixie   Release = 13
)

var suites = map[Release]string{Bullseye: "bullseye", Bookworm: "bookworm", Trixie: "trixie"}

// RunsLAMP reports whether the LAMP lab can use the release. Debian 11 is only for the tests of the packages.
func (r Release) RunsLAMP() bool { return suites[r] != "" && r != Bullseye }

// String returns the release's name, such as "Debian 13".
func (r Release) String() string { return fmt.Sprintf("Debian %d", int(r)) }

// A Root is the file tree that machines start from. It is made once and kept in the user's cache.
// Machines never write to it.
type Root struct {
	Name     string
	release  Release
	base     *Root // what packages are added to; nil for a minimal Debian
	packages []string
	script   string // builds it
}

// Minimal returns a Debian with systemd, an SSH server and a few tools. All other roots of the
// release are copies of it, so debootstrap runs once.
func Minimal(r Release) Root {
	packages := strings.Fields("systemd-sysv dbus iproute2 procps curl openssh-server")
	return Root{Name: suites[r], release: r, packages: packages, script: rootScript}
}

// With returns r with one or more packages added.
func (r Root) With(packages ...string) Root {
	return Root{Name: packages[0], release: r.release, base: &r, packages: packages, script: rootScript}
}

// Offering returns r with a repository on its disk, from which apt can install these packages without a network.
func (r Root) Offering(packages ...string) Root {
	return Root{Name: "repository", release: r.release, base: &r, packages: packages, script: offerScript}
}

// id returns the name of r's folder in the cache. It includes a hash of the build script and its inputs.
func (r Root) id() string {
	recipe := r.script + suites[r.release] + strings.Join(r.packages, " ")
	if r.base != nil {
		recipe += r.base.id()
	}
	sum := sha256.Sum256([]byte(recipe))
	return fmt.Sprintf("%s-%x", r.Name, sum[:4])
}

// Folder returns the path of r's file tree in the cache. If the tree is missing, Folder notifies
// the caller through the callback making, and builds it. That takes a minute or two, and needs
// Debian's archive or the mirror in DEBIAN_MIRROR.
func (r Root) Folder(ctx context.Context, making func(Root)) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("find a place for Debian: %w", err)
	}

	folder := filepath.Join(cache, "drover", "roots", r.id())
	unlock, err := lock(ctx, folder+".lock") // two runs at once make one root
	if err != nil {
		return "", err
	}
	defer unlock()

	if _, err := os.Stat(folder); err == nil {
		return folder, nil
	}

	var base string
	if r.base != nil {
		if base, err = r.base.Folder(ctx, making); err != nil {
			return "", err
		}
	}

	making(r)
	return folder, r.make(ctx, folder, base)
}

func (r Root) make(ctx context.Context, folder, base string) error {
	if _, err := exec.LookPath("debootstrap"); err != nil && base == "" {
		return errors.New("debootstrap is missing: install the package of that name")
	}

	unfinished := folder + ".new"
	if err := os.RemoveAll(unfinished); err != nil {
		return err
	}

	args := []string{"--mount", "--pid", "--mount-proc", "--kill-child", "bash", "-c", r.script, "root.sh", unfinished, base, suites[r.release]}
	out, err := exec.CommandContext(ctx, "unshare", append(args, r.packages...)...).CombinedOutput()
	if err == nil {
		return os.Rename(unfinished, folder)
	}

	_ = os.RemoveAll(unfinished) // or the next run does
	if ctx.Err() != nil {
		return ctx.Err()
	}

	return fmt.Errorf("install %s: %w (if deb.debian.org is out of reach, set DEBIAN_MIRROR)\n%s",
		r.release, err, tail(string(out), 10))
}

func lock(ctx context.Context, path string) (unlock func(), err error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil { // the roots have setuid programs that nobody updates
		return nil, err
	}

	file, err := os.Create(path)
	if err != nil {
		return nil, err
	}

	for {
		err := unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB)
		if err == nil {
			return func() { file.Close() }, nil
		}
		if !errors.Is(err, unix.EWOULDBLOCK) || ctx.Err() != nil {
			file.Close()
			return nil, fmt.Errorf("lock %s: %w", path, errors.Join(ctx.Err(), err))
		}

		time.Sleep(100 * time.Millisecond)
	}
}

func tail(text string, lines int) string {
	all := strings.Split(strings.TrimSpace(text), "\n")
	return strings.Join(all[max(0, len(all)-lines):], "\n")
}

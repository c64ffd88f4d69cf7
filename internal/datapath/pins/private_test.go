package pins

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

const nobody = 65534

// asNobody prepares a command of a user without privileges, in the calling thread's namespaces.
func asNobody(words ...string) *exec.Cmd {
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Dir = "/"
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	return cmd
}

// holdAsNobody has a user without privileges hold the lock of a folder until the test ends.
func holdAsNobody(t *testing.T, path string) {
	t.Helper()

	holder := asNobody("flock", "--no-fork", path, "sleep", "600")
	must.NoError(t, holder.Start())
	t.Cleanup(func() {
		_ = holder.Process.Kill()
		_ = holder.Wait() // it was killed
	})

	file, err := os.Open(path)
	must.NoError(t, err)
	defer file.Close()

	must.Within(t, 10*time.Second, path+" is locked", func() bool {
		err := unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB)
		if err == nil {
			must.NoError(t, unix.Flock(int(file.Fd()), unix.LOCK_UN))
		}
		return err != nil
	})
}

// reachable lets other users come as far as the run folder, as they do to /run.
func reachable(t *testing.T) {
	t.Helper()
	must.NoError(t, os.Chmod(filepath.Dir(RunFolder()), 0o755))
	must.NoError(t, os.Chmod(RunFolder(), 0o755))
}

// TestOpenMount: if the pins were mounted world-writable, the next command locks other users out, and does not use what
// they put there.
func TestOpenMount(t *testing.T) {
	links.PrivateRun(t)
	reachable(t)
	links.Enter(t)

	inPrivateMounts(t, func() error {
		must.NoError(t, os.Mkdir(Root(), 0o755))
		must.NoError(t, unix.Mount("bpf", Root(), "bpf", 0, ""))
		f, err := Own(Director)
		must.NoError(t, err)

		link := filepath.Join(Root(), "realserver_1")
		for _, words := range [][]string{{"mkdir", f.Path()}, {"ln", "-s", RunFolder(), link}} {
			if out, err := asNobody(words...).CombinedOutput(); err != nil {
				t.Fatalf("the mount is not open: %v: %s", err, out)
			}
		}

		holdAsNobody(t, f.Path())

		missing := filepath.Join(t.TempDir(), "mnt") // so that this mount namespace is the one to use
		for path, want := range map[string]string{f.Path(): "belongs to user 65534", link: "is not a folder"} {
			err := inMounts(missing, func() error {
				unlock, err := LockFolder(path, time.Minute)
				if err == nil {
					unlock()
				}
				return err
			})
			if err == nil || !strings.Contains(err.Error(), path+" "+want) || strings.Contains(err.Error(), "\n") {
				t.Errorf("error %v, want one line with %q", err, path+" "+want)
			}
		}

		if all, err := folders(Director); err != nil || len(all) != 0 {
			t.Errorf("folders %v, %v: want none of somebody else's", all, err)
		}
		if out, err := asNobody("mkdir", filepath.Join(Root(), "2")).CombinedOutput(); err == nil {
			t.Errorf("another user can still make folders %s", out)
		}

		must.NoError(t, os.Remove(f.Path()))
		return inMounts(missing, func() error {
			unlock, err := f.createLocked()
			if err == nil {
				unlock()
			}
			return err
		})
	})
}

// TestNobodyHoldsTheLock: a user without privileges can't keep the pins from being mounted.
func TestNobodyHoldsTheLock(t *testing.T) {
	links.PrivateRun(t)
	reachable(t)
	holdAsNobody(t, RunFolder()) // earlier versions wait for it
	must.NoError(t, mountPins())
	if out, err := asNobody("flock", "-n", StateFolder(), "true").CombinedOutput(); err == nil {
		t.Errorf("a user without privileges can lock %s: %s", StateFolder(), out)
	}
}

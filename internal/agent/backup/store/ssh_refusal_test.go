package store

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/drover-lvs/drover/internal/net/remote"
	"github.com/drover-lvs/drover/test/must"
)

func TestRefusal(t *testing.T) {
	const denied = "root@192.0.2.1: Permission denied (publickey).\r\n"
	missing := filepath.Join(t.TempDir(), "missing")
	for name, c := range map[string]struct {
		config       Config
		stderr, want string
		temporary    bool
	}{
		"an unknown key":     {Config{}, denied, "authorized_keys", false},
		"a missing key":      {Config{Key: missing}, denied, missing + " does not exist", false},
		"root's own key":     {Config{}, `Load key "` + missing + "\": error in libcrypto\r\n" + denied, "the key " + missing, false},
		"a full ssh-agent":   {Config{}, "Received disconnect from 192.0.2.1 port 22:2: Too many authentication failures\r\nDisconnected from 192.0.2.1 port 22\r\n", "more keys", false},
		"a changed host key": {Config{}, "@ WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED! @\r\nHost key verification failed.\r\n", "has changed", false},
		"no known_hosts":     {Config{KnownHosts: missing}, "Host key verification failed.\r\n", missing + " does not exist", false},
		"no SFTP":            {Config{}, "subsystem request failed on channel 0\r\n", "offers no SFTP", false},
		"a failed command":   {Config{}, "", "try that on the server", true},
		"a penalty":          {Config{}, "kex_exchange_identification: read: Connection reset by peer\r\n", "PerSourcePenalties", true},
		"a prohibited route": {Config{}, "ssh: connect to host 192.0.2.1 port 22: Permission denied\r\n", "port 22: Permission denied", true},
		"a locked program":   {Config{}, "bash: line 1: /usr/lib/openssh/sftp-server: Permission denied\n", "sftp-server", true},
		"a closed port":      {Config{}, "ssh: connect to host 192.0.2.1 port 22: Connection refused\r\n", "Connection refused", true},
	} {
		err := c.config.refusal(c.stderr, io.EOF)
		if !strings.Contains(err.Error(), c.want) || isTemporary(err) != c.temporary {
			t.Errorf("%s: got %v (temporary: %t), want %s", name, err, isTemporary(err), c.want)
		}
	}
}

// fakeSSH replaces the ssh program by a script, and returns a repository that uses it.
func fakeSSH(t *testing.T, script string) Config {
	folder := t.TempDir()
	must.NoError(t, os.WriteFile(filepath.Join(folder, "ssh"), []byte("#!/bin/sh\n"+script), 0o700))
	t.Setenv("PATH", folder+":"+os.Getenv("PATH"))
	return Config{Scheme: "ssh", Host: "192.0.2.1", Path: t.TempDir()}
}

func TestLoginShellPrints(t *testing.T) {
	s := opened(t, fakeSSH(t, "echo Now using node v20.11.0; exec /usr/lib/openssh/sftp-server"))
	must.NoError(t, s.Put(t.Context(), "file", strings.NewReader("text")))
	has(t, s, "file", strings.NewReader("text"))
	refused(t, fakeSSH(t, "echo This account is currently not available.; head -c 9 >/dev/null"), `printed "This account is currently not available."`)
}

func TestRefusedLoginIsNotRepeated(t *testing.T) {
	log := filepath.Join(t.TempDir(), "log")
	c := fakeSSH(t, "echo login >>"+log+"; echo 'Permission denied (publickey).' >&2; exit 255").PacedBy(new(remote.Dialer))
	var stores sync.WaitGroup
	for range 3 {
		stores.Go(func() { refused(t, c, "authorized_keys") })
	}

	stores.Wait()
	if got, err := os.ReadFile(log); string(got) != "login\n" {
		t.Errorf("got %q, %v; want one login", got, err)
	}
}

// TestRemoteCommandIsIgnored: ssh refuses to start SFTP if its configuration names a command for logins.
func TestRemoteCommandIsIgnored(t *testing.T) {
	file := filepath.Join(t.TempDir(), "config")
	must.NoError(t, os.WriteFile(file, []byte("RemoteCommand tmux attach\n"), 0o600))

	args := append([]string{"-G", "-F", file}, Config{Host: "192.0.2.1"}.sshArguments()...) // -G only prints the settings
	out, err := exec.Command("ssh", args...).CombinedOutput()
	if err != nil || strings.Contains(string(out), "tmux") {
		t.Errorf("%v: %s", err, out)
	}
}

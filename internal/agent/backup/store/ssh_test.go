package store

import (
	"errors"
	"io"
	"io/fs"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab/sshd"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// An sshServer is OpenSSH behind a proxy.
type sshServer struct {
	*sshd.Server
	*proxy
	config Config
}

func newSSHServer(t *testing.T, sftpOptions string) sshServer {
	options := sshd.Options{Folder: t.TempDir(), Listen: netip.MustParseAddrPort("192.0.2.1:2222"), SFTP: sftpOptions, Start: (*exec.Cmd).Start}
	server, err := sshd.Start(t.Context(), options)
	must.NoError(t, err)
	t.Cleanup(server.Stop)

	p := newProxy(t, options.Listen.String())
	_, port, _ := strings.Cut(p.address, ":")
	server.KnownHost = strings.Replace(server.KnownHost, ":2222", ":"+port, 1)

	login, err := sshd.NewLogin(t.Context(), filepath.Join(t.TempDir(), "100% keys"), server)
	must.NoError(t, err)
	return sshServer{server, p, Config{Scheme: "ssh", User: "root", Host: p.address, Path: t.TempDir(), Key: login.Key, KnownHosts: login.KnownHosts}}
}

func TestSSH(t *testing.T) {
	c := newSSHServer(t, "").config
	keepsFolder(t, c)

	stranger, err := sshd.NewLogin(t.Context(), t.TempDir())
	must.NoError(t, err)
	wrongKey, unknownHost := c, c
	wrongKey.Key = stranger.Key
	unknownHost.KnownHosts = stranger.KnownHosts
	refused(t, wrongKey, "authorized_keys")
	refused(t, unknownHost, "known_hosts")
}

func TestSlowSSHResumes(t *testing.T) {
	tier.Slow(t)
	server := newSSHServer(t, "")
	resumes(t, openedWith(t, server.config, quick), server.proxy, chunkSize+window)
}

// A server that crashes can lose what it has confirmed. The upload must not go on as if nothing had happened.
func TestSSHServerLosesData(t *testing.T) {
	server := newSSHServer(t, "")
	s := opened(t, server.config)
	for name, lose := range map[string]func(*os.File) error{
		"the end": func(f *os.File) error { return f.Truncate(100) },
		"the middle": func(f *os.File) error {
			_, err := f.WriteAt(make([]byte, 4096), 4096)
			return err
		},
	} {
		server.after(2*window, func() {
			files, _ := filepath.Glob(filepath.Join(server.config.Path, "*"+partial))
			f, err := os.OpenFile(files[0], os.O_WRONLY, 0)
			if err := errors.Join(err, lose(f), f.Close()); err != nil {
				t.Error(err)
			}
		})

		if err := s.Put(t.Context(), "file", noise(3*window)); !errors.Is(err, errLostData) {
			t.Errorf("%s is lost: %v", name, err)
		}

		lists(t, s, "")
	}
}

func TestSSHGivesUp(t *testing.T) {
	ctx := t.Context()
	server := newSSHServer(t, "")
	s := openedWith(t, server.config, timeouts{stall: time.Minute, flush: time.Minute, retry: 300 * time.Millisecond})
	must.NoError(t, s.Put(ctx, "file", noise(3*window)))

	r, err := s.Get(ctx, "file")
	must.NoError(t, err)
	defer r.Close()

	err = s.Put(ctx, "file", io.MultiReader(noise(window), event(server.Stop), noise(window)))
	if err == nil || !strings.Contains(err.Error(), "gave up") {
		t.Errorf("the machine died in a Put: %v", err)
	}
	if n, err := io.Copy(io.Discard, r); err == nil {
		t.Errorf("the machine died in a Get, which ends after %d bytes without an error", n)
	}

	again, err := sshd.Start(ctx, sshd.Options{Folder: filepath.Dir(server.Log), Listen: netip.MustParseAddrPort("192.0.2.1:2222"), Start: (*exec.Cmd).Start})
	must.NoError(t, err)
	defer again.Stop()

	has(t, s, "file", noise(3*window))
}

func TestBasicSFTP(t *testing.T) {
	const denied = "-P posix-rename,fsync,statvfs,fstatvfs,hardlink,setstat,fsetstat,lsetstat,fstat,limits"
	c := newSSHServer(t, denied).config
	s := opened(t, c)
	keepsPromises(t, s, window+17)

	// A crash can stop a replace after either of its renames.
	write := func(name, text string) {
		must.NoError(t, os.WriteFile(filepath.Join(c.Path, name), []byte(text), 0o600))
	}
	for _, current := range []string{"old", "newer"} {
		crash := func() {
			write("index"+replaced, "old")
			if current != "old" {
				write("index", current)
			}
		}

		crash()
		for _, reader := range []Store{s, opened(t, Config{Path: c.Path})} {
			lists(t, reader, "", File{"index", int64(len(current))})
			has(t, reader, "index", strings.NewReader(current))
		}

		must.NoError(t, s.Put(t.Context(), "index", strings.NewReader("newest")))
		has(t, s, "index", strings.NewReader("newest"))
		if left, err := os.ReadDir(c.Path); len(left) != 1 || err != nil {
			t.Errorf("after a Put, the folder has %v, %v", left, err)
		}

		crash()
		must.NoError(t, s.Remove(t.Context(), "index"))
		if _, err := s.Get(t.Context(), "index"); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("after Remove: %v", err)
		}
	}
}

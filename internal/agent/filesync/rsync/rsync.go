// Package rsync runs the two ends of an rsync transfer over a connection that is open already. Each
// end picks its own folder and options. Only the content of regular files travels.
package rsync

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// A Stream carries one transfer. Read returns io.EOF after the other end's CloseWrite.
type Stream interface {
	io.ReadWriter
	CloseWrite() error
}

// shell is the remote shell that rsync runs in place of ssh. It writes rsync's remote command line
// to file descriptor 3, and then relays rsync's traffic in both directions over that descriptor.
const shell = `sh -c 'echo "$*" >&3; exec 4<&0; cat <&4 >&3 & exec cat <&3' sh`

// Send sends files, named by their paths below folder. It follows no symbolic link there.
func Send(ctx context.Context, s Stream, folder string, files []string) (sent error) {
	if err := disk.Pin(folder, files, func(links string) { sent = sendLinked(ctx, s, links, files) }); err != nil {
		return giveUp(s, err)
	}
	return sent
}

func sendLinked(ctx context.Context, s Stream, folder string, files []string) error {
	cmd := command(ctx, "--ignore-times", "--inplace", "--no-dirs", "--copy-links", "--files-from=-", "--from0", "--blocking-io",
		"--rsh", shell, folder+"/", "receiver:.")
	// Without the "./", rsync takes a name that begins with # or ; for a comment.
	cmd.Stdin = strings.NewReader("./" + strings.Join(files, "\x00./") + "\x00")
	return run(cmd, s, s, func(socket *os.File) { cmd.ExtraFiles = []*os.File{socket} })
}

// features matches the sender's rsync command line, and captures the option letters that announce its capabilities.
var features = lazy.Compile(` --server -[A-Za-z]*(e\d*\.\d*[A-Za-z]*) `)

// Receive runs the receiving rsync for a peer's Send, and writes the files below folder. It resumes
// a file that is there already. Otherwise it looks for the same path below the folder basis, and
// fetches only the difference. Of the command line that the sender asks it to run, it uses only the
// letters that announce rsync's capabilities.
func Receive(ctx context.Context, s Stream, folder, basis string, sparse bool) error {
	in := bufio.NewReader(s)
	line, _ := in.ReadSlice('\n')
	found := features.FindSubmatch(line)
	if found == nil {
		return giveUp(s, errors.New("the sender's rsync did not start"))
	}

	args := []string{"--server", "-IR" + string(found[1]), "--inplace"}
	if sparse { // this and --copy-dest cost system calls for every file
		args = append(args, "--sparse")
	}

	if older, _ := os.ReadDir(basis); len(older) > 0 {
		args = append(args, "--copy-dest", basis)
	}

	cmd := command(ctx, append(args, ".", folder+"/")...)
	return run(cmd, s, in, func(socket *os.File) {
		cmd.Stdin = socket
		cmd.Stdout = socket
	})
}

// Copy copies a local folder, with all attributes and hard links.
func Copy(ctx context.Context, from, to string) error {
	out, err := command(ctx, "-aHAXS", from+"/", to+"/").CombinedOutput()
	return explain(err, out)
}

// Installed returns an error if rsync is missing.
func Installed() error {
	if _, err := exec.LookPath("rsync"); err != nil {
		return errors.New("rsync is not installed (apt-get install rsync)")
	}
	return nil
}

func command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "rsync", args...)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "LC_ALL=C"} // no RSYNC_* and no ~/.popt
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return unix.Kill(-cmd.Process.Pid, unix.SIGKILL) }
	cmd.WaitDelay = time.Second
	return cmd
}

// run connects cmd to the stream through a socket. When it returns, the stream has ended in both directions.
func run(cmd *exec.Cmd, s Stream, in io.Reader, attach func(*os.File)) error {
	ours, theirs, err := socketPair()
	if err != nil {
		return giveUp(s, err)
	}
	defer ours.Close()

	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	attach(theirs)

	err = cmd.Start()
	theirs.Close()
	if err != nil {
		return giveUp(s, err)
	}

	exited := make(chan error, 1)
	go func() { // the children of a killed rsync would wait for input forever, and keep the socket open
		exited <- cmd.Wait()
		_ = ours.CloseWrite()
	}()

	sent := make(chan struct{})
	go func() { // rsync reports a copy that breaks off
		defer close(sent)
		_, _ = io.Copy(s, ours)
		_ = s.CloseWrite()
		_ = ours.CloseRead()
	}()

	_, _ = io.Copy(ours, in)
	_ = ours.CloseWrite()
	_, _ = io.Copy(io.Discard, in)
	<-sent
	ours.Close()

	err = <-exited
	if errors.Is(err, exec.ErrWaitDelay) {
		return nil // rsync succeeded, and a child waited for a slow link
	}

	return explain(err, stderr.Bytes())
}

// giveUp ends the stream in both directions, and returns err.
func giveUp(s Stream, err error) error {
	if s.CloseWrite() == nil {
		_, _ = io.Copy(io.Discard, s)
	}
	return err
}

func socketPair() (*net.UnixConn, *os.File, error) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, nil, err
	}

	ours := os.NewFile(uintptr(fds[0]), "socket")
	theirs := os.NewFile(uintptr(fds[1]), "socket")
	defer ours.Close()

	conn, err := net.FileConn(ours)
	if err != nil {
		theirs.Close()
		return nil, nil, err
	}

	return conn.(*net.UnixConn), theirs, nil
}

// explain replaces err by the first line of rsync's output, if there is any. It returns nil if err is nil.
func explain(err error, output []byte) error {
	if err == nil {
		return nil
	}

	if line, _, _ := strings.Cut(strings.TrimSpace(string(output)), "\n"); line != "" {
		return errors.New(line)
	}

	return fmt.Errorf("run rsync: %w", err)
}

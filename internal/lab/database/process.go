package database

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"time"
)

// log returns the path of the error log. The server would add ".err" to a name without it.
func (s *Server) log() string { return filepath.Join(s.options.Folder, "log.err") }

func (s *Server) command() *exec.Cmd {
	o := s.options
	program := "mariadbd"
	options := append([]string{"--binlog-format=ROW", "--log-slave-updates"}, small...)
	if MySQL() != "" {
		program = filepath.Join(MySQL(), "bin", "mysqld")
		options = append([]string{"--gtid-mode=ON", "--enforce-gtid-consistency"}, SmallMySQL...)
	}

	words := []string{
		program, "--no-defaults", "--user=root", "--datadir=" + s.Data, "--socket=" + s.Socket, "--tmpdir=" + o.Folder,
		"--pid-file=" + filepath.Join(o.Folder, "pid"), "--log-error=" + s.log(), "--skip-name-resolve", "--character-set-server=utf8mb4",
		fmt.Sprint("--server-id=", max(o.ID, 1)), "--log-bin=binlog", "--relay-log=relay",
	}

	if o.Listen.IsValid() {
		words = append(words, "--bind-address="+o.Listen.Addr().String(), fmt.Sprint("--port=", o.Listen.Port()))
	} else {
		words = append(words, "--skip-networking")
	}

	if o.Namespace != "" {
		words = append([]string{"nsenter", "--net=/run/netns/" + o.Namespace}, words...)
	}

	cmd := exec.Command(words[0], slices.Concat(words[1:], options, o.Arguments)...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setpgid: true}
	return cmd
}

// Restart stops the server if it runs, starts it on what is in its data directory now, and waits until it answers.
func (s *Server) Restart(ctx context.Context) error {
	s.Stop()

	cmd := s.command()
	started := make(chan error)
	ended := make(chan struct{})
	go func() {
		runtime.LockOSThread() // Pdeathsig fires when the thread that started the child ends
		defer runtime.UnlockOSThread()
		defer close(ended)

		started <- cmd.Start()
		_ = cmd.Wait() // the log says why it ended
	}()

	if err := <-started; err != nil {
		return fmt.Errorf("start the server (Debian package mariadb-server, or DROVER_TEST_MYSQL): %w", err)
	}

	s.process = cmd.Process
	s.ended = ended

	for s.DB.PingContext(ctx) != nil {
		select {
		case <-ended:
			log, _ := os.ReadFile(s.log())
			return fmt.Errorf("the server ended while starting:\n%s", log)
		case <-ctx.Done():
			s.Kill()
			return ctx.Err()
		case <-time.After(20 * time.Millisecond):
		}
	}

	return nil
}

// Stop shuts the server down cleanly and waits for it.
func (s *Server) Stop() { s.end(syscall.SIGTERM) }

// Kill ends the server as a crash would.
func (s *Server) Kill() { s.end(syscall.SIGKILL) }

// Close kills the server for good. The caller removes the folder.
func (s *Server) Close() error {
	s.Kill()
	return s.DB.Close()
}

func (s *Server) end(signal syscall.Signal) {
	if s.process != nil {
		_ = s.process.Signal(signal) // it may have ended already
		<-s.ended
	}
}

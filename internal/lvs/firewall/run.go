package firewall

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/drover-lvs/drover/internal/text/input"
)

// systemFolders are searched after PATH, which lacks them under cron, and on Debian after su.
var systemFolders = []string{"/usr/local/sbin", "/usr/sbin", "/sbin"}

// locate returns the path of a program, or "" if it is not installed.
func locate(name string) string {
	if path, err := exec.LookPath(name); err == nil {
		return path
	}

	for _, folder := range systemFolders {
		if path, err := exec.LookPath(filepath.Join(folder, name)); err == nil {
			return path
		}
	}

	return ""
}

func installed(name string) bool { return locate(name) != "" }

// run returns a program's output. It kills a program that prints more than maxDump bytes.
func run(ctx context.Context, name string, args ...string) (string, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	cmd := exec.CommandContext(ctx, locate(name), args...)
	var stderr firstBytes
	cmd.Stderr = &stderr
	cmd.WaitDelay = time.Second

	stdout, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return "", fmt.Errorf("%s: %w", name, err)
	}

	text, err := input.ReadAll(stdout, maxDump)
	if err != nil {
		cancel()
		_ = cmd.Wait() // it was killed
		return "", fmt.Errorf("output of %s: %w", name, err)
	}

	if err := cmd.Wait(); err != nil {
		return "", fmt.Errorf("%s: %w: %s", name, err, bytes.TrimSpace(stderr))
	}

	return text, nil
}

// firstBytes is a writer that keeps the first maxText bytes.
type firstBytes []byte

func (b *firstBytes) Write(p []byte) (int, error) {
	*b = append(*b, p[:min(len(p), maxText-len(*b))]...)
	return len(p), nil
}

package ipvs

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"

	netlinkipvs "github.com/cloudflare/ipvs"
)

const modprobeTimeout = 30 * time.Second

// LoadModule has the kernel load ip_vs, unless it is loaded. The kernel loads the schedulers by itself.
func LoadModule() error {
	if Loaded() {
		return nil
	}

	if client, err := netlinkipvs.New(); err == nil { // asking for the netlink family loads it on most kernels
		if closer, ok := client.(io.Closer); ok {
			return closer.Close()
		}
		return nil
	}

	ctx, cancel := context.WithTimeout(context.Background(), modprobeTimeout)
	defer cancel()

	if output, err := exec.CommandContext(ctx, "modprobe", "ip_vs").CombinedOutput(); err != nil {
		reason, _, _ := strings.Cut(strings.TrimSpace(string(output)), "\n")
		if reason == "" {
			reason = err.Error()
		}
		return fmt.Errorf(`%w, and "modprobe ip_vs" fails: %s; install the modules of the running kernel`,
			ErrNotLoaded, reason)
	}

	return nil
}

// HasServices reports whether ip_vs has a service in this network namespace. It reads only the first.
func HasServices() bool {
	file, err := os.Open(procNet + "ip_vs")
	if err != nil {
		return false
	}
	defer file.Close()

	const headings = 3
	lines := bufio.NewScanner(file)
	for range headings {
		lines.Scan()
	}

	return lines.Scan()
}

//go:build fleet

package image

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/fleet/harness"
	"github.com/drover-lvs/drover/test/must"
)

// A host runs containers in the network namespace of a lab's director. Its folder stands for its file system.
type host struct {
	t      *testing.T
	lab    *lab.Lab
	folder string
	bundle string
	count  int // of its containers
}

func newHost(t *testing.T, l *lab.Lab, image string) *host {
	h := &host{t: t, lab: l, folder: filepath.Join(l.Folder(), "host"), bundle: filepath.Join(t.TempDir(), "bundle")}
	layout := "oci:" + filepath.Join(t.TempDir(), "layout") + ":test"
	run(t, "skopeo", "copy", "--insecure-policy", "--quiet", "oci-archive:"+image, layout)
	run(t, "umoci", "unpack", "--image", strings.TrimPrefix(layout, "oci:"), h.bundle)

	pins := h.path("/sys/fs/bpf") // as systemd mounts it
	must.NoError(t, unix.Mount("bpf", pins, "bpf", 0, "mode=0700"))
	t.Cleanup(func() { must.NoError(t, unix.Unmount(pins, unix.MNT_DETACH)) })

	return h
}

// path creates a folder of the host, and returns where it really is.
func (h *host) path(name string) string {
	must.NoError(h.t, os.MkdirAll(h.folder+name, 0o755))
	return h.folder + name
}

// configure changes the runtime configuration that umoci has derived from the image, as Docker would for this service.
func (h *host) configure(s service) {
	file := filepath.Join(h.bundle, "config.json")
	text, err := os.ReadFile(file)
	must.NoError(h.t, err)

	var spec struct {
		Version string         `json:"ociVersion"`
		Process map[string]any `json:"process"`
		Root    map[string]any `json:"root"`
		Mounts  []any          `json:"mounts"`
		Linux   map[string]any `json:"linux"`
	}

	must.NoError(h.t, json.Unmarshal(text, &spec))
	var capabilities []string
	for _, name := range s.Capabilities {
		capabilities = append(capabilities, "CAP_"+name)
	}

	spec.Process["capabilities"] = map[string]any{"bounding": capabilities, "effective": capabilities, "permitted": capabilities}
	spec.Process["terminal"] = false
	spec.Root["readonly"] = s.ReadOnly
	if h.count == 0 {
		for _, volume := range s.Volumes {
			from, to, _ := strings.Cut(volume, ":")
			spec.Mounts = append(spec.Mounts, map[string]any{"source": h.path(from), "destination": to, "options": []string{"rbind", "rprivate"}})
		}
	}

	spec.Linux = map[string]any{"readonlyPaths": []string{"/proc/sys"}, "namespaces": []map[string]string{
		{"type": "pid"}, {"type": "ipc"}, {"type": "mount"}, {"type": "network", "path": "/run/netns/" + h.lab.Namespace(lab.Director)},
	}}
	text, err = json.Marshal(spec)
	must.NoError(h.t, err)
	must.NoError(h.t, os.WriteFile(file, text, 0o644))
}

// A container is a running director.
type container struct {
	*host
	name string
	runc *exec.Cmd
	log  strings.Builder
}

func (h *host) command(args ...string) *exec.Cmd {
	return exec.Command("runc", append([]string{"--root", h.folder + "/runc"}, args...)...)
}

func (h *host) start(s service) *container {
	h.configure(s)
	h.count++
	c := &container{host: h, name: fmt.Sprint(h.lab.Config.Name, "-", h.count)}
	c.runc = h.command("run", "--bundle", h.bundle, c.name)
	c.runc.Stdout = &c.log
	c.runc.Stderr = &c.log
	must.NoError(h.t, c.runc.Start())
	h.t.Cleanup(func() {
		_ = h.command("delete", "--force", c.name).Run() // it may have ended
		_ = c.runc.Wait()
		if h.t.Failed() {
			h.t.Logf("%s:\n%s", c.name, &c.log)
		}
	})

	return c
}

// stop sends a signal to the director, and returns its exit status.
func (c *container) stop(signal string) int {
	must.NoError(c.t, c.command("kill", c.name, signal).Run())
	_ = c.runc.Wait() // the status is returned
	return c.runc.ProcessState.ExitCode()
}

// await runs a command in the container until it has this exit status, and prints this text.
func (c *container) await(command []string, status int, text string) {
	c.t.Helper()

	harness.Eventually(c.t, func() string {
		cmd := c.command(append([]string{"exec", c.name}, command...)...)
		out, _ := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != status || !strings.Contains(string(out), text) {
			return fmt.Sprintf("%v: %v: %s", command, cmd.ProcessState, out)
		}
		return ""
	})
}

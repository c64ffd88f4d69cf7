// Package loopback sets the sysctls of lo that the data path needs, and restores them when it is unloaded.
package loopback

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
)

// Sysctls are set to 1 while the data path is loaded.
//
// The first two let bpf_fib_lookup, called as if the packet came from lo, find next hops when ip_forward is 0. They
// forward nothing, because no other host's packets arrive on lo. The other two let packets that the data path sends
// back into lo have a local source address and a loopback destination.
var Sysctls = []string{
	"net/ipv4/conf/lo/forwarding", "net/ipv6/conf/lo/forwarding", "net/ipv4/conf/lo/accept_local",
	"net/ipv4/conf/lo/route_localnet",
}

// Configure sets the Sysctls to 1, and saves the earlier values of the sysctls that it changes. It acts on the
// calling thread's network namespace; the caller must hold the data path's lock. The change drops IPv6 default routes
// learned from routers, so it solicits them again. The warnings name the interfaces where none answered.
func Configure(f pins.Folder) (warnings []string, err error) {
	saved, err := savedSettings(f)
	if err != nil {
		return nil, err
	}

	change := map[string]string{}
	for _, name := range Sysctls {
		value, err := sysctl.Get(name)
		if errors.Is(err, fs.ErrNotExist) {
			continue // a kernel without IPv6
		}
		if err != nil {
			return nil, err
		}
		if value == "1" {
			continue
		}

		change[name] = "1"
		saved[name] = value
	}

	if len(change) == 0 {
		return nil, nil
	}

	if err := refuseReadOnly(change); err != nil {
		return nil, err
	}

	if err := saveSettings(f, saved); err != nil {
		return nil, err
	}

	return keepDefaultRoutes(func() error { return writeSettings(change) })
}

// refuseReadOnly returns an error if /proc/sys is read-only. The error lists the sysctls that the container
// must be started with.
func refuseReadOnly(change map[string]string) error {
	var missing []string
	for _, name := range Sysctls {
		if change[name] != "" && sysctl.ReadOnly(name) {
			missing = append(missing, strings.ReplaceAll(name, "/", ".")+"="+change[name])
		}
	}

	if len(missing) == 0 {
		return nil
	}

	return fmt.Errorf("/proc/sys is read-only: start the container with the sysctls %s", strings.Join(missing, ", "))
}

// IsConfigured reports whether all Sysctls are 1.
func IsConfigured() bool { return areSet(Sysctls) }

// FindsNextHops reports whether the Sysctls that bpf_fib_lookup needs are 1.
func FindsNextHops() bool { return areSet(Sysctls[:2]) }

// areSet reports whether all these sysctls are 1.
func areSet(names []string) bool {
	for _, name := range names {
		value, err := sysctl.Get(name)
		if value != "1" && !errors.Is(err, fs.ErrNotExist) { // a kernel without IPv6
			return false
		}
	}

	return true
}

// Restore restores the sysctls that Configure changed.
func Restore(f pins.Folder) error {
	saved, err := savedSettings(f)
	if err != nil {
		return err
	}

	if err := writeSettings(saved); err != nil {
		return err
	}

	if err := os.Remove(f.StatePath()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove the saved settings: %w", err)
	}

	return nil
}

// savedSettings returns, by name, the values that sysctls had before the data path changed them. The map is
// empty if nothing was saved.
func savedSettings(f pins.Folder) (map[string]string, error) {
	saved := map[string]string{}
	if err := pins.RefuseShared(pins.StateFolder()); err != nil {
		return nil, err
	}

	text, err := os.ReadFile(f.StatePath())
	if errors.Is(err, fs.ErrNotExist) {
		return saved, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the saved settings: %w", err)
	}

	if err := json.Unmarshal(text, &saved); err != nil {
		return nil, fmt.Errorf("read the saved settings %s: %w", f.StatePath(), err)
	}

	return saved, nil
}

// saveSettings writes to a state file the values that sysctls had before the data path changed them, so that
// they can be restored.
func saveSettings(f pins.Folder, saved map[string]string) error {
	if err := pins.WriteState(f.StatePath(), saved); err != nil {
		return fmt.Errorf("save the settings: %w", err)
	}
	return nil
}

func writeSettings(settings map[string]string) error {
	for name, value := range settings {
		if err := sysctl.Set(name, value); err != nil {
			return err
		}
	}
	return nil
}

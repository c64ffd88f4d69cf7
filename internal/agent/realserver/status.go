package realserver

import (
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"

	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/sys/namespace"
)

// Status describes the current state of a real server.
type Status struct {
	VIPs       []netip.Addr     `json:"vips"`    // the /32 and /128 addresses on lo
	Tunnel     Tunnel           `json:"tunnel"`  // none | xdp | kernel
	Ports      []uint16         `json:"ports"`   // UDP, of GUE
	Devices    []string         `json:"devices"` // the kernel's tunnel devices, if they are used
	Interfaces []pins.Interface `json:"interfaces"`
	MSS4       uint32           `json:"mss4"` // the MSS that SYNs from the VIPs are clamped to; 0: off
	MSS6       uint32           `json:"mss6"`
	Clamped    uint64           `json:"clamped"`               // SYNs whose MSS was lowered
	QuietPorts []uint16         `json:"quiet_ports,omitempty"` // the TCP ports on which a VIP refuses no SYN
	Quieted    uint64           `json:"quieted,omitempty"`     // resets of quiet ports that were dropped
	LeftToTC   uint64           `json:"left_to_tc,omitempty"`  // tunnel packets that XDP could not unpack, so that TC did
	Counters   []Counter        `json:"counters"`
	Problems   []string         `json:"problems,omitempty"` // see Problems; Detached and Gone are among them

	Detached []string `json:"-"` // the interfaces that should unpack tunnels, and lack the program
	Gone     []string `json:"-"` // the interfaces that were named for tunnels, and don't exist
}

// DefaultRecord returns the path of the file in which Up records its changes to the calling
// thread's network namespace: /run/drover/realserver/<namespace cookie>, unless DROVER_RUN replaces
// /run/drover. Up creates the folder and Down leaves it. ForgetFolder removes it if it is empty.
func DefaultRecord() (string, error) {
	cookie, err := namespace.Cookie()
	if err != nil {
		return "", err
	}
	return recordOf(cookie), nil
}

func recordOf(cookie uint64) string {
	return filepath.Join(recordFolder(), strconv.FormatUint(cookie, 10))
}

// Forget deletes the file that lists what Up changed in the network namespace with the given
// cookie. It is for a namespace that is deleted without a call of Down.
func Forget(cookie uint64) error {
	defer ForgetFolder()
	return errors.Join(removeRecord(recordOf(cookie)), removeRecord(recordOf(cookie)+".new"))
}

func recordFolder() string { return filepath.Join(pins.RunFolder(), "realserver") }

// ForgetFolder removes /run/drover/realserver, where Up records its changes, and then /run/drover,
// each only if it is empty. DROVER_RUN may name another folder in place of /run/drover.
func ForgetFolder() {
	_ = os.Remove(recordFolder())
	_ = os.Remove(pins.RunFolder())
}

// ReadStatus returns the state of the real server in the calling thread's network namespace.
func ReadStatus(recordPath string) (*Status, error) {
	rec, err := readRecord(recordPath)
	if err != nil {
		return nil, err
	}

	s := &Status{
		Tunnel:     rec.Tunnel,
		Ports:      append([]uint16{}, rec.Devices.Ports...),
		Devices:    append(append([]string{}, rec.Devices.Made...), rec.Devices.Raised...),
		Interfaces: []pins.Interface{},
		Counters:   []Counter{},
	}
	if s.Tunnel != Kernel { // trust the attached programs, not the record
		s.Tunnel = None
	}

	vips, err := (kernel{}).vips()
	if err != nil {
		return nil, err
	}

	s.VIPs = append([]netip.Addr{}, vips...) // so that JSON has [] and not null
	if s.Problems, err = Problems(recordPath); err != nil {
		return nil, err
	}

	if rec.Rules != nil && hasRules() {
		s.MSS4 = rec.Rules.MSS4
		s.MSS6 = rec.Rules.MSS6
		s.Clamped = ruleCounter("clamped")
		s.QuietPorts = rec.Rules.Quiet
		s.Quieted = ruleCounter("quieted")
	}

	err = pins.With(pins.RealServer, false, func(folder string) error { return s.readPins(folder, rec) })
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	s.findDetached(rec)
	return s, nil
}

// readHooks adds the interfaces that unpack tunnels, and why each has its hook.
func (s *Status) readHooks(folder string, rec record) error {
	devices, err := readDevices()
	if err != nil {
		return err
	}
	attached, err := decapInterfaces(folder, devices)
	if err != nil || len(attached) == 0 {
		return err
	}

	vip := "VIP"
	if len(rec.VIPs) > 0 {
		vip = rec.VIPs[0].String()
	}

	choice := hookChoice{hookNotes: &rec.Hooks, devices: devices, hasDirector: pins.HasDirector()}
	for i := range attached {
		choice.explain(&attached[i], vip)
	}
	s.Interfaces = attached
	s.Tunnel = XDP
	return nil
}

func (s *Status) readPins(folder string, rec record) error {
	err := s.readHooks(folder, rec)
	if err != nil {
		return err
	}

	var maps serverMaps
	defer maps.Close() //nolint:errcheck // only read

	for name, m := range map[string]**ebpf.Map{
		"settings": &maps.Settings, "gue_ports": &maps.GuePorts, "clamped": &maps.Clamped, "outcomes": &maps.Outcomes,
	} {
		if *m, err = ebpf.LoadPinnedMap(filepath.Join(folder, name), nil); err != nil {
			return fmt.Errorf("open the pinned map %s: %w", name, err)
		}
	}

	maps.MoreOutcomes, err = ebpf.LoadPinnedMap(filepath.Join(folder, "more_outcomes"), nil)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("open the pinned map more_outcomes: %w", err)
	}

	var settings serverLimits
	if err := maps.Settings.Lookup(uint32(0), &settings); err != nil {
		return fmt.Errorf("read the settings: %w", err)
	}

	s.MSS4 = settings.Mss4
	s.MSS6 = settings.Mss6

	var port uint16
	var value uint8
	entries := maps.GuePorts.Iterate()
	for s.Tunnel == XDP && entries.Next(&port, &value) {
		s.Ports = append(s.Ports, port)
	}

	if err := entries.Err(); err != nil {
		return fmt.Errorf("read the ports: %w", err)
	}

	if s.Clamped, err = sum(maps.Clamped, 0); err != nil {
		return err
	}

	if err := s.readQuiet(folder); err != nil {
		return err
	}

	if s.Tunnel != XDP {
		return nil
	}

	if s.LeftToTC, err = readLeftToTC(folder); err != nil {
		return err
	}

	s.Counters, err = readCounters(&maps)
	return err
}

func readLeftToTC(folder string) (uint64, error) {
	counter, err := ebpf.LoadPinnedMap(filepath.Join(folder, "left_to_tc"), nil)
	if errors.Is(err, fs.ErrNotExist) { // an older version has attached its programs
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("open the pinned map left_to_tc: %w", err)
	}
	defer counter.Close()

	return sum(counter, 0)
}

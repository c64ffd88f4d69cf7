package datapath

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"slices"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/link"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/datapath/attach"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/sys/namespace"
)

// A Refusal counts the frames that XDP redirected to a device but its driver did not send.
type Refusal struct {
	Interface string `json:"interface"`
	Reason    string `json:"reason"`
	Packets   uint64 `json:"packets"`
}

const fullQueue = "its transmit queue was full"

// refusalReasons explains the error numbers that drivers return.
var refusalReasons = map[unix.Errno]string{
	0:               fullQueue,
	unix.ENOSPC:     fullQueue,
	unix.ENOBUFS:    fullQueue,
	unix.EBUSY:      fullQueue,
	unix.ENOSYS:     "its driver can't redirect frames",
	unix.EOPNOTSUPP: "it takes no frames from XDP",
	unix.ENXIO:      "it has no transmit queue for XDP",
	unix.ENETDOWN:   "it was down",
	unix.EMSGSIZE:   "larger than its MTU",
}

func refusalReason(errno unix.Errno) string { return cmp.Or(refusalReasons[errno], errno.Error()) }

// watchRefusals attaches the tracing programs that count frames refused by drivers, replacing any earlier ones. The
// caller must hold the lock. It fails on a kernel without BTF or tracing, which does not affect forwarding.
func watchRefusals(f pins.Folder, maps *directorMaps) error {
	return traceRefusals(maps, func(name string, l link.Link) error {
		defer l.Close() // the pin keeps it
		pin := f.Pin(attach.TracePrefix + name)
		if err := os.Remove(pin); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return l.Pin(pin)
	})
}

// traceRefusals attaches the tracepoint programs (bpf/refusals.bpf.c) that count the frames which
// XDP redirected but a driver did not send, in the thread's network namespace. It passes each BPF
// link to the function keep, which then owns it.
func traceRefusals(maps *directorMaps, keep func(name string, l link.Link) error) error {
	programs, err := loadTracers(maps)
	if err != nil {
		return fmt.Errorf("load the programs for XDP's tracepoints: %w", err)
	}
	defer programs.Close() //nolint:errcheck // the links keep them

	return eachTagged(programs, func(name string, program **ebpf.Program) error {
		l, err := link.AttachTracing(link.TracingOptions{Program: *program})
		if err == nil {
			err = keep(name, l)
		}
		if err != nil {
			return fmt.Errorf("attach %s to its tracepoint: %w", name, err)
		}

		return nil
	})
}

func loadTracers(maps *directorMaps) (*refusalsPrograms, error) {
	spec, err := loadRefusals()
	if err != nil {
		return nil, err
	}

	cookie, err := namespace.Cookie()
	if err != nil {
		return nil, err
	}

	if err := spec.Variables[refusalsVarOwnNetwork].Set(cookie); err != nil {
		return nil, err
	}

	var programs refusalsPrograms
	return &programs, spec.LoadAndAssign(&programs, shareMaps(spec, maps))
}

// readRefusals returns how many frames XDP has redirected to a device whose driver did not send
// them, since the data path was loaded. The counts are sorted by interface and reason.
func readRefusals(maps *directorMaps) ([]Refusal, error) {
	var key directorRefusal
	var packets uint64
	sums := map[Refusal]uint64{} // two errors may have one reason
	entries := maps.Refusals.Iterate()
	for entries.Next(&key, &packets) {
		sums[describeRefusal(key)] += packets
	}

	if err := entries.Err(); err != nil {
		return nil, fmt.Errorf("read what drivers have refused: %w", err)
	}

	var all []Refusal
	for r, sum := range sums {
		r.Packets = sum
		all = append(all, r)
	}

	slices.SortFunc(all, func(a, b Refusal) int {
		return cmp.Or(cmp.Compare(a.Interface, b.Interface), cmp.Compare(a.Reason, b.Reason))
	})
	return all, nil
}

func describeRefusal(key directorRefusal) Refusal {
	r := Refusal{Interface: fmt.Sprintf("if%d", key.Ifindex), Reason: refusalReason(unix.Errno(key.Error))}
	if device, err := net.InterfaceByIndex(int(key.Ifindex)); err == nil {
		r.Interface = device.Name
	}
	return r
}

// Forwarded returns the number of packets sent on: the packets with the verdict "forward", minus the packets that
// drivers refused.
func Forwarded(counters []Counter) uint64 {
	var given, refused uint64
	for _, c := range counters {
		switch {
		case c.Verdict == verdictForward:
			given += c.Value
		case c.Verdict == verdictDrop && c.Name == "device":
			refused = c.Value
		}
	}

	return given - min(given, refused)
}

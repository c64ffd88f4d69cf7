package datapath

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"
	"unsafe"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/ringbuf"

	"github.com/drover-lvs/drover/internal/lvs"
)

// ReadSuspects calls f for each report of a server that has refused or ignored a SYN of a service with lvs.QuickProbe.
// It sleeps while there are none. It returns nil when ctx ends or the data path is unloaded or replaced, and
// ErrNotLoaded if there is none. Only one process may read at a time.
func ReadSuspects(ctx context.Context, f func(lvs.Suspect)) error {
	var (
		ring *ebpf.Map
		path string
		pin  uint64
	)

	err := withFolder(func(in folder) (err error) {
		path = in.Pin(directorMapSuspects)
		pin, err = inode(path)
		if err == nil {
			ring, err = ebpf.LoadPinnedMap(path, nil)
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("open the reports of suspect servers: %w", err)
	}
	defer ring.Close()

	return readSuspects(ctx, ring, f, func() bool {
		return withFolder(func(folder) error {
			if now, err := inode(path); err != nil || now != pin {
				return ErrNotLoaded
			}
			return nil
		}) == nil
	})
}

// readSuspects reads ring until ctx ends or isCurrent returns false. It calls that after each checkInterval without a
// report.
func readSuspects(ctx context.Context, ring *ebpf.Map, f func(lvs.Suspect), isCurrent func() bool) error {
	reader, err := ringbuf.NewReader(ring)
	if err != nil {
		return fmt.Errorf("read the reports of suspect servers: %w", err)
	}
	defer reader.Close()
	defer context.AfterFunc(ctx, func() { _ = reader.Flush() })() // it fails only if the reader is closed

	var record ringbuf.Record
	for ctx.Err() == nil {
		reader.SetDeadline(time.Now().Add(checkInterval))

		switch err := reader.ReadInto(&record); {
		case errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, ringbuf.ErrFlushed):
			if !isCurrent() {
				return nil
			}
		case err != nil:
			return fmt.Errorf("read the reports of suspect servers: %w", err)
		case len(record.RawSample) >= int(unsafe.Sizeof(directorSuspect{})):
			f(suspectFrom((*directorSuspect)(unsafe.Pointer(&record.RawSample[0]))))
		}
	}

	return nil
}

func suspectFrom(s *directorSuspect) lvs.Suspect {
	return lvs.Suspect{
		Service: keyFrom(s.Service),
		Server:  addrPort(s.Addr, s.Port, s.Family),
		Refused: s.Refused != 0,
	}
}

// inheritQuickProbe marks a server's row if its service has lvs.QuickProbe.
func (d *directorDest) inheritQuickProbe(s directorService) {
	if lvs.ServiceFlags(s.Flags)&lvs.QuickProbe != 0 {
		d.Flags |= destProbed
	} else {
		d.Flags &^= destProbed
	}
}

// isUnhashed reports whether sh, dh and mh must do without a server that is out but keeps its connections. Without a
// fallback, they would refuse its share of the new clients.
func (s *stagedService) isUnhashed(d *directorDest) bool {
	flags := lvs.ServiceFlags(s.desired.Flags)
	fallsBack := flags&lvs.SchedFlag1 != 0 && s.desired.Scheduler != uint8(directorSchedulerSCHED_DH)
	return d.Flags&destFailed != 0 && flags&lvs.QuickProbe != 0 && !fallsBack
}

// unhashed returns the slots of those servers.
func (s *stagedService) unhashed() map[uint32]bool {
	slots := map[uint32]bool{}
	for _, server := range s.list {
		if s.isUnhashed(&server.dest) {
			slots[server.slot] = true
		}
	}

	return slots
}

// changesHashing reports whether a change of a service's flags may change isUnhashed.
func changesHashing(was, is uint32) bool {
	return lvs.ServiceFlags(was|is)&lvs.QuickProbe != 0 && lvs.ServiceFlags(was^is)&(lvs.QuickProbe|lvs.SchedFlag1) != 0
}

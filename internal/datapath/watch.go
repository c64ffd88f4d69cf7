package datapath

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"sync/atomic"
	"time"
	"unsafe"

	"github.com/cilium/ebpf/ringbuf"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
)

// The modes of watching packets: WATCH_* in bpf/maps/control.h.
const (
	watchTrace   = 1
	watchCapture = 2
)

// Two values of enum tcp_event in bpf/packet/packet.h.
const eventFIN, eventRST = 1, 3

// watchLease is how long the programs keep emitting events after the watcher's last renewal, in ms.
const watchLease = 3000

// An Event records what the data path did with one packet.
type Event struct {
	At        time.Time
	Interface string // the incoming interface
	Protocol  lvs.Protocol
	From, To  netip.AddrPort
	Outcome   Counter        // Value is unused; the zero value for a packet captured on arrival
	Mark      uint32         // 0: none
	Server    netip.AddrPort // the connection's real server; the zero value: none
	State     lvs.State      // the connection's state, if Server is set
	Reply     bool           // from the server
	Closes    bool           // a TCP FIN or RST
	Frame     []byte         // the captured bytes
	Length    int            // the whole frame's length in bytes
}

// A Filter selects the packets to watch. The zero value selects all.
type Filter struct {
	Protocol  lvs.Protocol
	Host      netip.Prefix // source or destination
	Port      uint16       // source or destination
	Interface string
	Outcomes  []string // verdicts or names of counters
}

// ErrWatched is returned by Watch if another process is already watching.
var ErrWatched = errors.New("another drover trace or capture is running: only one can run at a time")

// Watch calls f with an Event for each packet that matches the filter, until ctx ends. If the
// snapshot length (snap) is not 0, it also reports packets on arrival, and captures up to that many
// bytes of each frame. It returns how many events were lost to the rate limit or a full buffer.
func (t *Table) Watch(ctx context.Context, filter Filter, snap uint32, f func(*Event) error) (hidden uint64, err error) {
	watches, err := mapArray[directorWatch](t.maps.Watches)
	if err != nil {
		return 0, err
	}
	defer watches.close() //nolint:errcheck // it is set

	row, err := filter.row(snap)
	if err != nil {
		return 0, err
	}

	// Map the buffer before taking the lease, so that tracing is on by the time another watcher is refused.
	reader, err := ringbuf.NewReader(t.maps.Events)
	if err != nil {
		return 0, fmt.Errorf("read events: %w", err)
	}
	defer reader.Close()

	c := t.control.at(0)
	now := atomic.LoadUint32(&c.Now)
	until := atomic.LoadUint32(&c.WatchUntil)
	if until != 0 && int32(until-now) > 0 || !atomic.CompareAndSwapUint32(&c.WatchUntil, until, now+watchLease) {
		return 0, ErrWatched
	}
	defer atomic.StoreUint32(&c.WatchUntil, 0)

	stale := reader.AvailableBytes() // events that the previous watcher left unread
	*watches.at(0) = row
	lease := func() { atomic.StoreUint32(&c.WatchUntil, atomic.LoadUint32(&c.Now)+watchLease) }

	what := uint32(watchTrace)
	if snap > 0 {
		what = watchCapture
	}

	atomic.StoreUint32(&c.Watch, what)
	defer atomic.StoreUint32(&c.Watch, 0)

	names := newEventDecoder(t)
	for {
		if ctx.Err() != nil {
			return atomic.LoadUint64(&watches.at(0).Hidden), nil
		}

		lease()
		reader.SetDeadline(time.Now().Add(200 * time.Millisecond))

		record, err := reader.Read()
		if errors.Is(err, os.ErrDeadlineExceeded) {
			continue
		}
		if err != nil {
			return 0, fmt.Errorf("read events: %w", err)
		}

		if stale > 0 {
			stale -= unix.BPF_RINGBUF_HDR_SZ + (len(record.RawSample)+7)&^7 // records are padded to 8 bytes
			continue
		}

		if len(record.RawSample) < int(unsafe.Sizeof(directorEvent{})) {
			continue
		}

		if err := t.followGrowth(); err != nil {
			return 0, err
		}

		raw := (*directorEvent)(unsafe.Pointer(&record.RawSample[0]))
		e := names.event(&raw.Note)
		e.At = names.boot.Add(time.Duration(raw.At))
		e.Length = int(raw.Length)
		e.Frame = raw.Frame[:min(raw.Kept, uint32(len(raw.Frame)))]

		if err := f(e); err != nil {
			return atomic.LoadUint64(&watches.at(0).Hidden), err
		}
	}
}

// row converts the filter to the form in which the BPF programs read it from the map "watches".
// snap is the number of bytes to capture of each frame.
func (f Filter) row(snap uint32) (directorWatch, error) {
	row := directorWatch{Snap: snap, Port: bigEndian(f.Port), Protocol: uint8(f.Protocol), Outcomes: ^uint64(0)}
	if f.Host.IsValid() {
		row.Addr, row.Mask = maskedPrefix(f.Host)
	}

	if f.Interface != "" {
		link, err := InterfaceByName(f.Interface)
		if err != nil {
			return row, fmt.Errorf("interface %q does not exist here", f.Interface)
		}
		row.Ifindex = uint32(link.Index)
	}

	if len(f.Outcomes) == 0 {
		return row, nil
	}

	row.Outcomes = 0
	for _, name := range f.Outcomes {
		found := false
		for _, c := range counters {
			if c.Name == name || c.Verdict == name {
				row.Outcomes |= 1 << c.outcome
				found = true
			}
		}

		if !found {
			return row, fmt.Errorf("outcome %q: expected pass, forward, hold, answer, drop, or a counter of drover datapath status", name)
		}
	}

	return row, nil
}

// eventDecoder converts the programs' trace records to Events.
type eventDecoder struct {
	t          *Table
	boot       time.Time // 0 of CLOCK_MONOTONIC
	interfaces map[uint32]string
	outcomes   map[uint8]Counter
}

func newEventDecoder(t *Table) *eventDecoder {
	n := &eventDecoder{t: t, boot: bootTime(), interfaces: map[uint32]string{}, outcomes: map[uint8]Counter{}}
	for _, c := range counters {
		n.outcomes[uint8(c.outcome)] = c.Counter
	}
	return n
}

func (n *eventDecoder) event(note *directorNote) *Event {
	e := &Event{
		At:        n.time(note.At),
		Interface: n.interfaceName(note.Ifindex),
		Protocol:  lvs.Protocol(note.Protocol),
		From:      addrPort(note.Source, note.Sport, note.Family),
		To:        addrPort(note.Destination, note.Dport, note.Family),
		Outcome:   n.outcomes[note.Outcome],
		Mark:      note.Mark,
		Reply:     note.State>>16 != 0,
		Closes:    lvs.Protocol(note.Protocol) == lvs.TCP && (note.Event == eventFIN || note.Event == eventRST),
	}

	if note.Server != 0 && note.Server < uint32(n.t.dests.len()) {
		d := n.t.dests.at(note.Server)
		e.Server = addrPort(d.Addr, d.Port, d.RipFamily)
		e.State = lvs.State(note.State & stateMask)
	}

	return e
}

// time converts the programs' 32-bit millisecond clock to the nearest matching wall-clock time.
func (n *eventDecoder) time(at uint32) time.Time {
	now := time.Since(n.boot).Milliseconds()
	return n.boot.Add(time.Duration(now-int64(int32(uint32(now)-at))) * time.Millisecond)
}

func (n *eventDecoder) interfaceName(index uint32) string {
	name, ok := n.interfaces[index]
	if !ok {
		name = fmt.Sprint(index)
		if link, err := net.InterfaceByIndex(int(index)); err == nil {
			name = link.Name
		}
		n.interfaces[index] = name
	}

	return name
}

// IncidentCount returns how many events the flight recorder has ever recorded. It costs much less than Incidents.
func (t *Table) IncidentCount() (uint64, error) {
	var r directorRecorder
	err := t.maps.Recorders.Lookup(uint32(0), &r)
	return r.Written, err
}

// Incidents returns the flight recorder's events, oldest first. That ring holds recent packets that
// were dropped, refused, or handled without a connection entry. The count is of packets left out
// because of the ring's per-second limit.
func (t *Table) Incidents() (events []*Event, skipped uint64, err error) {
	recorders, err := mapArray[directorRecorder](t.maps.Recorders)
	if err != nil {
		return nil, 0, err
	}
	defer recorders.close() //nolint:errcheck // only read

	notes, err := mapArray[directorNote](t.maps.Notes)
	if err != nil {
		return nil, 0, err
	}
	defer notes.close() //nolint:errcheck // only read

	batches, err := mapArray[directorBatches](t.maps.CpuBatches)
	if err != nil {
		return nil, 0, err
	}
	defer batches.close() //nolint:errcheck // only read

	written := atomic.LoadUint64(&recorders.at(0).Written)
	size := uint64(len(notes.elements))
	names := newEventDecoder(t)
	for i := written - min(written, size); i < written; i++ {
		note := *notes.at(uint32(i % size))
		events = append(events, names.event(&note))
	}

	// Programs before 0.5.0 counted in the recorder.
	skipped = atomic.LoadUint64(&recorders.at(0).Skipped)
	for cpu := range batches.elements {
		skipped += atomic.LoadUint64(&batches.elements[cpu].Skipped)
	}

	return events, skipped, nil
}

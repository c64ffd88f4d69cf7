package datapath

import (
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

// Samples returns the sampled connections, oldest first.
func (t *Table) Samples() ([]lvs.Sample, error) {
	rows, err := mapArray[directorSample](t.maps.Samples)
	if err != nil {
		return nil, err
	}
	defer rows.close() //nolint:errcheck // only read

	var found []lvs.Sample
	clock := &eventDecoder{boot: bootTime()}
	for i := range rows.elements {
		index := atomic.LoadUint32(&rows.elements[i].Index)
		if index == 0 {
			continue
		}

		row := rows.elements[i]
		finishReads()

		if atomic.LoadUint32(&rows.elements[i].Index) == index { // or else another connection has got the row
			found = append(found, clock.sample(&row))
		}
	}

	slices.SortFunc(found, func(a, b lvs.Sample) int { return a.Began.Compare(b.Began) })
	return found, nil
}

func (n *eventDecoder) sample(row *directorSample) lvs.Sample {
	const (
		fin, rst, ack = 0x01, 0x04, 0x10
		usualSYN      = 32 // bytes of TCP header with Windows' options; other systems send more
	)

	var sides [len(row.Sides)]lvs.Side
	for i := range sides {
		s := &row.Sides[i]
		if s.Packets == 0 {
			continue
		}

		sides[i] = lvs.Side{
			Packets:     int(s.Packets),
			SYNs:        int(s.Syns),
			BareSYN:     s.Syns > 0 && s.SynHeader < usualSYN,
			ACK:         s.Flags&ack != 0,
			FIN:         s.Flags&fin != 0,
			RST:         s.Flags&rst != 0,
			Bytes:       s.Bytes,
			Opening:     strings.TrimRight(string(s.Opening[:]), "\x00"),
			FirstFlight: s.FirstFlight,
			Repeats:     int(s.Repeats),
			RepeatSize:  int(s.RepeatSize),
			Resent:      int(s.Resent),
			Acked:       s.Acked,
			Gap:         s.Gap != 0,
			Gaps:        int(s.Gaps),
			Greeted:     s.Greeted != 0,
			Waited:      time.Duration(s.Waited) * time.Millisecond,
			LastAt:      n.time(s.LastAt),
		}

		if s.SentAt != 0 {
			sides[i].SentAt = n.time(s.SentAt)
		}
		if s.Acked > 0 {
			sides[i].AckedAt = n.time(s.AckedAt)
		}
	}

	return lvs.Sample{
		Protocol:    lvs.Protocol(row.Protocol),
		Client:      addrPort(row.Client, row.Cport, row.Family),
		Virtual:     addrPort(row.Vaddr, row.Vport, row.Family),
		Destination: addrPort(row.Server, row.Sport, row.RipFamily),
		Forwarding:  forwardingOf(uint64(row.Forwarding) << stateForwardShift),
		Began:       n.time(row.Began),
		Left:        row.Left != 0,
		FromClient:  sides[0],
		FromServer:  sides[1],
	}
}

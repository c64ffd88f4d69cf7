package datapath

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cilium/ebpf"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// TC does the work of a driver that fails at XDP: see bpf/hook/receipt.h and bpf/forward/pause.h.
// This file reports that.

// missedMemory is for how long TC counts as carrying an interface's traffic after it took a frame
// that XDP had missed, in ms.
const missedMemory = 10_000

// clockSkew is CLOCK_SKEW of bpf/maps/maps.h, in ms.
const clockSkew = 1000

// A fallback says why TC carries the traffic of an interface that has XDP attached.
type fallback struct {
	why   string
	retry time.Duration // until XDP sends again; 0 if it is not about sending
}

// cardFaults holds the map "cards", by interface index.
type cardFaults map[uint32]directorCard

func readCardFaults(cards *ebpf.Map) (cardFaults, error) {
	var index uint32
	var card directorCard

	all := cardFaults{}
	entries := cards.Iterate()
	for entries.Next(&index, &card) {
		all[index] = card
	}
	if err := entries.Err(); err != nil {
		return nil, fmt.Errorf("read the faults of drivers: %w", err)
	}
	return all, nil
}

// forgetMissedFrames clears the record of frames that XDP has missed. While hooks change, TC runs
// without XDP for a moment, and that is no fault of the driver.
func forgetMissedFrames(cards *ebpf.Map) error {
	faults, err := readCardFaults(cards)
	for index, card := range faults {
		if card.Missed != 0 {
			card.Missed = 0
			err = errors.Join(err, cards.Put(index, card))
		}
	}

	return err
}

// remaining returns how much of a period is left, or 0. The arguments are in ms, by the programs' clock.
func remaining(began, length, now uint32) time.Duration {
	passed := now - began + clockSkew
	if length == 0 || passed >= length+clockSkew {
		return 0
	}
	return time.Duration(length+clockSkew-passed) * time.Millisecond
}

// fallbackOf returns why TC carries an interface's traffic, or nil if XDP does. takes is whether the interface sends
// redirected frames: then a pause of XDP_TX leaves its traffic at XDP.
func fallbackOf(card directorCard, takes bool, now uint32) *fallback {
	if card.Missed != 0 && remaining(card.Missed, missedMemory, now) > 0 {
		return &fallback{why: "its driver hides frames from XDP"}
	}

	if left := remaining(card.Redirects.Began, card.Redirects.Length, now); left > 0 {
		return &fallback{"sending by XDP failed: " + refusalReason(unix.Errno(card.Redirects.Error)), left}
	}

	if left := remaining(card.RedirectsTo.Began, card.RedirectsTo.Length, now); left > 0 {
		reason := refusalReason(unix.Errno(card.RedirectsTo.Error))
		if reason == fullQueue {
			reason = "its transmit queue was stuck"
		}
		return &fallback{"sending by XDP failed: " + reason, left}
	}

	if left := remaining(card.Tx.Began, card.Tx.Length, now); left > 0 && !takes {
		return &fallback{"sending by XDP failed: its driver dropped frames", left}
	}
	return nil
}

// senderOf returns the index of the interface whose driver sends an interface's frames at XDP: for a VLAN, its trunk.
func senderOf(i Interface, all []Interface) int {
	if i.Trunk == "" {
		return i.Index
	}

	if at := slices.IndexFunc(all, func(other Interface) bool { return other.Name == i.Trunk }); at >= 0 {
		return all[at].Index
	}
	return i.Index
}

// addFallbacks corrects the effective hook of the interfaces whose traffic TC carries in place of XDP.
func addFallbacks(interfaces []Interface, maps *directorMaps) error {
	faults, err := readCardFaults(maps.Cards)
	if err != nil || len(faults) == 0 {
		return err
	}

	rows, err := readDevices(maps.Devices)
	if err != nil {
		return err
	}
	takes := map[uint32]bool{}
	for _, d := range rows {
		takes[d.Ifindex] = d.Flags&deviceTakes != 0
	}

	var control directorControl
	if err := maps.Controls.Lookup(uint32(0), &control); err != nil {
		return fmt.Errorf("read the clock: %w", err)
	}

	for at := range interfaces {
		i := &interfaces[at]
		sender := uint32(senderOf(*i, interfaces))
		card := faults[sender]
		card.Missed = faults[uint32(i.Index)].Missed

		f := fallbackOf(card, takes[sender], control.Now)
		if f == nil || cmp.Or(i.EffectiveHook, i.Hook) != pins.XDP {
			continue
		}

		i.EffectiveHook = pins.TC
		i.EffectiveWhy = f.why
		i.Detail = "XDP stays attached"
		if f.retry > 0 {
			i.Detail += fmt.Sprintf(", and is tried again in %d s", (f.retry+time.Second-1)/time.Second)
		}
	}
	return nil
}

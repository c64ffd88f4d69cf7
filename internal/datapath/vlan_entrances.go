package datapath

import (
	"math"
	"slices"
	"sync/atomic"

	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/internal/datapath/attach"
)

// The layout of vlan_entrances: see bpf/maps/vlan.h.
const (
	rowEntrances = len(directorEntrances{}.Words)
	portStride   = 521
)

// entranceRows has the words of vlan_entrances by row, each row in ascending order.
type entranceRows map[uint32][]uint32

// add has XDP take the frames with a VLAN ID on a port, as those of the interface vlan. If the map has no room for that,
// TC takes them. It has room for all VLANs of eight ports.
func (e entranceRows) add(port int, id uint16, vlan int) {
	row := uint32(port*portStride+int(id)) % (1 << vlanIDBits)
	if port > math.MaxUint32/attach.MaxIngress || len(e[row]) == rowEntrances {
		return
	}

	e[row] = append(e[row], uint32(port*attach.MaxIngress+vlan))
	slices.Sort(e[row])
}

func readEntrances(m *ebpf.Map) (entranceRows, error) {
	rows, err := mapArray[directorEntrances](m)
	if err != nil {
		return nil, err
	}

	e := entranceRows{}
	for number, row := range rows.elements {
		words := slices.DeleteFunc(row.Words[:], func(word uint32) bool { return word == 0 })
		if len(words) > 0 {
			e[uint32(number)] = slices.Sorted(slices.Values(words))
		}
	}

	return e, rows.close()
}

// write replaces the map's words. A word that stays also keeps its place, so no frame misses it.
func (e entranceRows) write(m *ebpf.Map) error {
	rows, err := mapArray[directorEntrances](m)
	if err != nil {
		return err
	}

	for number := range rows.elements {
		words := rows.elements[number].Words[:]
		wanted := e[uint32(number)]

		for i, word := range words {
			if word != 0 && !slices.Contains(wanted, word) {
				atomic.StoreUint32(&words[i], 0)
			}
		}

		for _, word := range wanted {
			if !slices.Contains(words, word) {
				atomic.StoreUint32(&words[slices.Index(words, 0)], word)
			}
		}
	}

	return rows.close()
}

package datapath

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"testing"

	"github.com/cilium/ebpf"
	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowBorrowedAsNew: objects that an earlier rig has used have the same contents as fresh ones, in every map.
func TestSlowBorrowedAsNew(t *testing.T) {
	tier.Slow(t)

	var used *directorObjects
	t.Run("used", func(t *testing.T) {
		r := newScene(t)
		used = r.objects
		for _, f := range families {
			for _, p := range protocols {
				for _, port := range []uint16{routePort, masqPort, emptyPort, sshPort} {
					r.receive(r.front, f.request(p, port).frame(t))
				}
			}
		}

		// Two lists of access rules take both halves of their maps, and several pages of each half.
		var rules []lvs.AccessRule
		for source := families[1].client; len(rules) < 2000; source = source.Next().Next() {
			rules = append(rules, lvs.AccessRule{Deny: true, Source: netip.PrefixFrom(source, source.BitLen())})
		}
		for range 2 {
			must.NoError(t, r.table.setAccessRules(rules))
		}

		left := contents(t, used)
		if len(left["services"]) == 0 || len(left["conns"]) == 0 || len(left["dest_stats"]) == 0 {
			t.Error("the scene left nothing to remove: nothing is tested")
		}
	})

	links.Enter(t)
	again := borrowObjects(t, 4096).directorObjects
	if again != used {
		t.Fatal("these were not used before")
	}

	fresh, err := loadObjects(4096)
	must.NoError(t, err)
	defer fresh.Close()

	origin, err := readOrigin(again.Origins) // each load has a seed of its own
	must.NoError(t, errors.Join(err, writeOrigin(fresh.Origins, origin)))
	if diff := cmp.Diff(contents(t, fresh), contents(t, again)); diff != "" {
		t.Errorf("maps (-fresh +borrowed):\n%s", diff)
	}
}

// contents returns the entries of all maps. For arrays it returns only non-zero data: by word if they are mmapable, and
// by element otherwise.
func contents(t *testing.T, objects *directorObjects) map[string][]string {
	t.Helper()

	found := map[string][]string{}
	must.NoError(t, eachTagged(&objects.directorMaps, func(name string, m **ebpf.Map) error {
		add := func(key, value any) { found[name] = append(found[name], fmt.Sprintf("%x: %x", key, value)) }
		switch kind := (*m).Type(); {
		case kind == ebpf.RingBuf || kind == ebpf.ProgramArray:
			return nil

		case (*m).Flags()&unix.BPF_F_MMAPABLE != 0:
			words, err := mapWords(*m)
			if err != nil {
				return err
			}

			for i, word := range words.elements {
				if word != 0 {
					add(i, word)
				}
			}

			return words.close()

		case kind == ebpf.PerCPUArray:
			return eachEntry(*m, make([][]byte, ebpf.MustPossibleCPU()), func(key []byte, value [][]byte) {
				if !isZero(slices.Concat(value...)) {
					add(key, value)
				}
			})

		default:
			return eachEntry(*m, []byte(nil), func(key, value []byte) {
				if kind != ebpf.Array || !isZero(value) {
					add(key, value)
				}
			})
		}
	}))

	return found
}

func isZero(b []byte) bool { return !slices.ContainsFunc(b, func(b byte) bool { return b != 0 }) }

// eachEntry reads no more than the first thousands: each takes a system call, and arrays are used from the front.
func eachEntry[V any](m *ebpf.Map, value V, f func(key []byte, value V)) error {
	var key []byte
	entries := m.Iterate()
	for n := 0; n < 5000 && entries.Next(&key, &value); n++ {
		f(key, value)
	}
	return entries.Err()
}

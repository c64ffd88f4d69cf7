//go:build bench

package datapath

import (
	"bytes"
	"os/exec"
	"testing"

	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/internal/datapath/loader"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/release"
)

// benchRelease is the commit whose programs run beside this version's.
const benchRelease = release.V040

// releaseStages names that release's stages, in the order of its enum stage. The empty name is the entry program.
var releaseStages = []string{
	"new_conn", "sched_walk", "sched_least", "sched_table", "connect_server", "forward_stateless", "answer_error", "",
	"icmp", "fragment", "sched_rand", "tunnel", "tunnel_error", "persist_client", "answer_reset", "known_conn",
	"persist_template", "record_end", "open_conn", "change_conn", "full_path", "fullnat", "nat64", "nat64_error",
	"forward_spliced", "ftp",
}

// A benchHook names what the release has for one hook.
type benchHook struct{ object, entry, stages string }

var (
	benchXDP = benchHook{"director_bpfel.o", "drover_xdp", "stages"}
	benchTC  = benchHook{"tc_bpfel.o", "drover_tc", "stages_tc"}
)

// A releasePath is the release's programs over the maps of this version, as during an upgrade. So both versions work on
// the same memory with the same hash, and can take turns burst by burst.
type releasePath struct {
	round  *testing.T // the programs stay loaded until it ends
	loaded map[releaseKey]*ebpf.Program
}

// A releaseKey has the maps too, because a round may use more than one data path.
type releaseKey struct {
	hook benchHook
	maps *directorMaps
}

// entry returns the release's entry program for a hook, and loads it on first use.
func (r *releasePath) entry(t *testing.T, hook benchHook, maps *directorMaps) *ebpf.Program {
	t.Helper()

	key := releaseKey{hook, maps}
	if r.loaded[key] != nil {
		return r.loaded[key]
	}

	object, err := exec.Command("git", "show", benchRelease+":internal/datapath/"+hook.object).Output()
	if err != nil {
		t.Fatalf("read the programs of %s from git's history (run git fetch --unshallow): %v", benchRelease, err)
	}

	spec, err := ebpf.LoadCollectionSpecFromReader(bytes.NewReader(object))
	must.NoError(t, err)
	spec.Maps[directorMapDevices].Flags = maps.Devices.Flags() // its rows are the same, but only ours can be mapped

	shared := shareMaps(spec, maps).MapReplacements
	for name, m := range shared {
		if m.Type() == ebpf.ProgramArray || onLayoutChange[name] == mapCreated && spec.Maps[name].Compatible(m) != nil {
			delete(shared, name) // an upgrade would not share it either
		}
	}

	origin, err := readOrigin(maps.Origins)
	must.NoError(t, err)

	for name, value := range constantValues(spec, origin.HashSeed, ebpf.MustPossibleCPU()) {
		if v := spec.Variables[name]; v != nil {
			must.NoError(t, v.Set(value))
		}
	}

	all, err := loader.Load(spec, shared)
	must.NoError(t, err)
	r.round.Cleanup(all.Close)

	for stage, name := range releaseStages {
		if name == "" {
			name = hook.entry
		}
		must.NoError(t, all.Maps[hook.stages].Put(uint32(stage), all.Programs[name]))
	}

	r.loaded[key] = all.Programs[hook.entry]
	return r.loaded[key]
}

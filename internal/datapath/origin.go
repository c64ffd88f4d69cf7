package datapath

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"sync"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/asm"

	"github.com/drover-lvs/drover/internal/datapath/loader"
)

// stateFormat must be incremented when the maps' contents change meaning in a way that their types do not show, such as
// the connection table's hash, the bits of a state word, or flags.
const stateFormat = 1

// objectSum returns the first 8 bytes of the SHA-256 of the director's BPF objects. Equal sums mean equal maps. Every
// command needs it, so go generate precomputes it, and a cheap CRC detects whether that value is stale.
var objectSum = sync.OnceValue(func() uint64 {
	if crc32.Update(crc32.ChecksumIEEE(_DirectorBytes), crc32.IEEETable, _TcBytes) == directorCRC {
		return directorSum
	}
	sum := sha256.Sum256(slices.Concat(_DirectorBytes, _TcBytes))
	return binary.LittleEndian.Uint64(sum[:])
})

func readOrigin(m *ebpf.Map) (directorOrigin, error) {
	var o directorOrigin
	if err := m.Lookup(uint32(0), &o); err != nil {
		return o, fmt.Errorf("read where the maps come from: %w", err)
	}
	return o, nil
}

func writeOrigin(m *ebpf.Map, o directorOrigin) error {
	if err := m.Put(uint32(0), o); err != nil {
		return fmt.Errorf("note where the maps come from: %w", err)
	}
	return nil
}

// copyOrigin copies the record of how the data path was loaded from one map to another. The copy has the same hash
// seed and format, and sum as the checksum of the objects.
func copyOrigin(to, from *ebpf.Map, sum uint64) error {
	o, err := readOrigin(from)
	if err != nil {
		return err
	}

	o.Object = sum
	return writeOrigin(to, o)
}

// setObjectSum records which build's objects are running. With 0, every command compares the maps' types.
func setObjectSum(origins *ebpf.Map, sum uint64) error { return copyOrigin(origins, origins, sum) }

// An OtherVersionError says that the data path was loaded by another version of Drover, whose maps this
// one would misread.
type OtherVersionError struct{ Difference string }

// Error names the difference and what to do.
func (e *OtherVersionError) Error() string {
	return fmt.Sprintf("the data path is from another version (%s): "+
		`run "drover datapath upgrade" and restart the director, or run the drover that loaded it`, e.Difference)
}

// isThisObject reports whether the data path was loaded from this build's BPF objects. It compares only the checksum.
func (f folder) isThisObject() (bool, error) {
	origins, err := ebpf.LoadPinnedMap(f.Pin(directorMapOrigins), nil)
	if err != nil {
		return false, nil // another version's, or none
	}
	defer origins.Close()

	if int(origins.ValueSize()) != binary.Size(directorOrigin{}) {
		return false, nil
	}

	o, err := readOrigin(origins)
	return err == nil && o.Object == objectSum(), err
}

// checkVersion returns an OtherVersionError if the pinned maps' layouts differ from this build's. It compares the maps
// one by one only if another build created them.
func (f folder) checkVersion() error {
	if same, err := f.isThisObject(); err != nil || same {
		return err
	}

	running, err := f.pinnedMaps()
	if err != nil {
		return err
	}
	defer closeMaps(running)

	spec, err := loadLayouts()
	if err != nil {
		return err
	}

	changes, err := compareMaps(running, spec)
	if err != nil {
		return err
	}

	for _, c := range changes {
		if c.isDifferent() {
			return &OtherVersionError{fmt.Sprintf("map %s: %s", c.Name, c.Why)}
		}
	}

	return nil
}

// runsThisVersion reports whether the pinned programs are this version's, by comparing their tags.
func (f folder) runsThisVersion(spec *ebpf.CollectionSpec) (bool, error) {
	running, err := f.pinnedPrograms()
	if err != nil {
		return false, err
	}
	defer closePrograms(running)

	ours, err := programSpecs(spec, f.hasXDP())
	if err != nil {
		return false, err
	}

	for name, wanted := range ours {
		program, ok := running[name]
		if !ok {
			return false, nil
		}

		info, err := program.Info()
		if err != nil {
			return false, fmt.Errorf("look at program %s: %w", name, err)
		}

		same, err := hasTag(wanted.Instructions, info.Tag)
		if err != nil {
			return false, fmt.Errorf("compare program %s: %w", name, err)
		}
		if !same {
			return false, nil
		}
	}

	return true, nil
}

// hasTag reports whether the kernel would compute this program tag for the instructions.
func hasTag(instructions asm.Instructions, tag string) (bool, error) {
	resolved := slices.Clone(instructions)
	loader.AdaptFences(resolved)

	// Marshalling resolves the offsets of function calls, as loading does.
	if err := resolved.Marshal(io.Discard, binary.LittleEndian); err != nil {
		return false, err
	}

	return resolved.HasTag(tag, binary.LittleEndian)
}

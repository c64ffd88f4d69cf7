package active

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/ipvs"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
	"github.com/drover-lvs/drover/internal/sys/namespace"
)

// The choice is recorded twice. The record in the run folder exists while ip_vs is the data path: BPF needs none,
// because its pins show that it is loaded. The lasting record, of either kind, outlives an unload and a reboot.

const recordFile = "choice.json"

// stateFolder is the StateDirectory of drover.service.
const stateFolder = "/var/lib/drover"

// lacking is datapath.Lacks, which can't change while the process runs.
var lacking = sync.OnceValue(datapath.Lacks)

// Current returns the data path of this network namespace, whether or not it is loaded. On a kernel
// without BPF, services in ip_vs count as loaded, whatever has added them.
func Current() Choice {
	if c := recorded(); c.Kind == IPVS {
		return c
	}

	if datapath.SharedNamespace() == 0 && ipvs.Loaded() && lacking() != "" && ipvs.HasServices() {
		return withoutBPF(lacking())
	}

	return Choice{Kind: BPF}
}

// recorded returns the record in the run folder, or the zero Choice. Only ip_vs has one, so a damaged record stands for
// ip_vs too.
func recorded() Choice {
	folder, err := ownFolder()
	if err != nil {
		return Choice{}
	}

	text, err := os.ReadFile(filepath.Join(folder, recordFile))
	if err != nil {
		return Choice{}
	}

	return cmp.Or(parseRecord(text), Choice{IPVS, "it is already running"})
}

// ErrNotLasting means that a choice is in effect, but could not be written to the lasting record.
var ErrNotLasting = errors.New("the choice of the data path may not last over a reboot")

// Switch makes c the current and lasting choice. It loads, copies and removes nothing: the caller
// must have prepared the new data path, and must dispose of the old one. After ErrNotLasting, c is
// the current choice.
func Switch(c Choice) error {
	if err := setCurrent(c); err != nil {
		return err
	}
	return remember(c)
}

// Forget removes both records, so that a table in ip_vs counts as another program's again.
func Forget() error {
	path := lastingRecord()
	if _, err := os.Lstat(path); err == nil { // a read-only folder also refuses to remove what it does not have
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}

	return setCurrent(Choice{})
}

func setCurrent(c Choice) error {
	folder, err := ownFolder()
	if err != nil {
		return err
	}

	path := filepath.Join(folder, recordFile)
	if c.Kind != IPVS {
		if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}

	if err := makeFolder(folder); err != nil {
		return err
	}

	return writeRecord(path, c)
}

// remember writes the lasting record, unless it already names this kind.
func remember(c Choice) error {
	path := lastingRecord()
	if path == "" || readRecord(path).Kind == c.Kind {
		return nil
	}

	err := os.MkdirAll(filepath.Dir(path), 0o755)
	if err == nil {
		err = writeRecord(path, c)
	}
	if err != nil {
		return fmt.Errorf(`%w: %w; repair the folder, and run "drover datapath load"`, ErrNotLasting, err)
	}

	return nil
}

// ownFolder returns the folder with the record, lock and notes of ip_vs in this network namespace. It may not exist.
func ownFolder() (_ string, err error) {
	cookie := datapath.SharedNamespace()
	if cookie == 0 {
		cookie, err = namespace.Cookie()
	}
	return filepath.Join(pins.RunFolder(), "ip_vs", strconv.FormatUint(cookie, 10)), err
}

func makeFolder(folder string) error {
	if err := os.MkdirAll(pins.RunFolder(), 0o755); err != nil { // other users reach the director's socket there
		return err
	}
	return os.MkdirAll(folder, 0o700)
}

// lastingRecord returns the path of the lasting record, or "" if this network namespace has no place for one. Outside a
// unit, only the machine's own namespace has one.
func lastingRecord() string {
	name := namespace.Name()
	folder, _, _ := strings.Cut(os.Getenv("STATE_DIRECTORY"), ":") // systemd may list several
	own := os.Getenv("DROVER_RUN") == "" && (name == namespace.Host || name == namespace.Container)
	if name == "" || folder == "" && !own {
		return ""
	}

	return filepath.Join(cmp.Or(folder, stateFolder), "datapath_"+name+".json")
}

// readRecord returns the zero Choice if there is no usable record.
func readRecord(path string) Choice {
	text, _ := os.ReadFile(path) // no text is no record
	return parseRecord(text)
}

func parseRecord(text []byte) (c Choice) {
	if json.Unmarshal(text, &c) != nil || c.Kind != BPF && c.Kind != IPVS {
		return Choice{}
	}
	return c
}

// isDamaged reports whether a record is there, but names no data path that this version knows.
func isDamaged(path string) bool {
	text, err := os.ReadFile(path)
	return err == nil && parseRecord(text).Kind == Auto
}

func writeRecord(path string, c Choice) error {
	text, err := json.Marshal(c)
	if err == nil {
		err = atomicfile.Write(path, append(text, '\n'), 0o644)
	}
	if err != nil {
		return fmt.Errorf("record the data path: %w", err)
	}

	return nil
}

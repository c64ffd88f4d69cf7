package announce

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/drover-lvs/drover/internal/sys/atomicfile"
	"github.com/drover-lvs/drover/internal/sys/namespace"
)

// Before Linux 5.18 the kernel ignores IFA_PROTO, the mark on our addresses. A file in the run
// folder lists them instead. Each line has the time at which the kernel created the address, so it
// does not match one that the host adds later.

// kernelMarks is set once the kernel has shown an address with our mark.
var kernelMarks atomic.Bool

func (e *entry) line() string {
	return fmt.Sprintf("%d %s %s/%d %d\n", e.index, e.local, e.peer, e.bits, e.created)
}

func marksPath() (string, error) {
	cookie, err := namespace.Cookie()
	return filepath.Join(cmp.Or(os.Getenv("DROVER_RUN"), "/run/drover"), fmt.Sprintf("addresses_%d", cookie)), err
}

// readMarks marks the addresses that the file lists.
func readMarks(all map[addressID]entry) {
	if kernelMarks.Load() {
		return
	}

	path, err := marksPath()
	if err != nil {
		return
	}

	text, _ := os.ReadFile(path) // no file, no marks
	listed := map[string]bool{}
	for line := range strings.Lines(string(text)) {
		listed[line] = true
	}

	for id, e := range all {
		e.marked = e.marked || listed[e.line()]
		all[id] = e
	}
}

// writeMarks lists the added addresses in the file, and drops the addresses that are gone. A failure must not hold up
// a failover, and only means that a later director takes the addresses for the host's own.
func writeMarks(added []addressID) {
	if kernelMarks.Load() {
		return
	}

	there, err := listAddresses()
	path, pathErr := marksPath()
	if err != nil || pathErr != nil || kernelMarks.Load() {
		return
	}

	var lines []string
	for id, e := range there {
		if e.marked || slices.Contains(added, id) {
			lines = append(lines, e.line())
		}
	}

	if len(lines) == 0 {
		_ = os.Remove(path)
	} else if os.MkdirAll(filepath.Dir(path), 0o755) == nil {
		_ = atomicfile.Write(path, []byte(strings.Join(lines, "")), 0o600)
	}
}

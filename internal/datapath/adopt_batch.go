package datapath

import (
	"fmt"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
)

const adoptBatch = len(directorAdoptions{}.Conns)

// insert passes connections to the adopting program, and returns how many that inserted. It calls
// done for each, in their order, and says whether the connection must wait for its server. It goes
// on if the table is full.
func (m *Mirror) insert(
	connections []lvs.SyncedConnection, done func(c *lvs.SyncedConnection, waits bool),
) (adopted int, full error) {
	b := &m.batch
	for some := range slices.Chunk(connections, adoptBatch) {
		var codes [adoptBatch]directorAdoption
		b.Count = 0
		for i := range some {
			codes[i] = m.encode(&some[i], &b.Conns[b.Count])
			if codes[i] == directorAdoptionADOPTION_DONE {
				b.Count++
			}
		}

		if err := m.runBatch(); err != nil {
			return adopted, fmt.Errorf("take another director's connections: %w", err)
		}

		results := b.Results[:]
		for i, code := range codes[:len(some)] {
			if code == directorAdoptionADOPTION_DONE {
				code = directorAdoption(results[0])
				results = results[1:]
			}

			if code == directorAdoptionADOPTION_DONE {
				adopted++
			}
			if code == directorAdoptionADOPTION_FULL {
				full = errTableFull
			}

			done(&some[i], code == directorAdoptionADOPTION_NO_SERVER)
		}
	}

	return adopted, full
}

// runBatch runs the adopting program on m.batch. Program.Run would take several times as long, to encode the batch.
func (m *Mirror) runBatch() error {
	run := struct { // the member "test" of union bpf_attr, on a 64-bit CPU
		program uint32
		_       [9]uint32
		size, _ uint32
		context *directorAdoptions
	}{program: uint32(m.adopt.FD()), size: uint32(unsafe.Sizeof(m.batch)), context: &m.batch}

	_, _, errno := unix.Syscall(unix.SYS_BPF, unix.BPF_PROG_TEST_RUN, uintptr(unsafe.Pointer(&run)), unsafe.Sizeof(run))
	if errno != 0 {
		return errno
	}

	return nil
}

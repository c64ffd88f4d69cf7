package devices

import (
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/asm"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/test/must"
)

func (h Host) wrongSums(t *testing.T) int {
	t.Helper()
	return in(t, h, WrongSums)
}

// WrongSums returns how many packets of IP, ICMP, TCP and UDP the thread's namespace has dropped for their checksum.
func WrongSums() (total int, err error) {
	const counter = "InCsumErrors"
	for _, file := range []string{"snmp", "snmp6", "netstat"} {
		text, err := os.ReadFile("/proc/thread-self/net/" + file)
		if err != nil {
			return 0, err
		}

		lines := strings.Split(string(text), "\n")
		for i, line := range lines {
			if !strings.Contains(line, counter) {
				continue
			}

			fields := strings.Fields(line)
			value := fields[1] // snmp6 has a name and its value on each line, the others have tables
			if column := slices.Index(fields, counter); column > 0 {
				value = strings.Fields(lines[i+1])[column]
			}

			n, err := strconv.Atoi(value)
			if err != nil {
				return 0, err
			}

			total += n
		}
	}

	return total, nil
}

// checkWrongSum tests the test: between virtual devices it is easy to build a path on which nobody checks a sum.
func (s *Site) checkWrongSum(t *testing.T, front link, v service) {
	client, _ := s.udpSockets(t, v)
	before := s.server.wrongSums(t)
	s.client.spoilSums(t, front.device())
	setOption(t, client, unix.SOL_SOCKET, unix.SO_MARK, 1)

	_, err := client.Write([]byte("short")) // the kernel checks a long one only when it is read
	must.NoError(t, err)

	for deadline := time.Now().Add(waitTimeout); s.server.wrongSums(t) == before; time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("the server has counted no wrong checksum")
		}
	}
}

// spoilSums adds one to the checksum of marked IPv4 datagrams that leave by a device, until the test ends. A checksum
// that is left to the device stays so, as after a mistake in NAT.
func (h Host) spoilSums(t *testing.T, device string) {
	t.Helper()

	const name, mark, udpChecksum = "spoil", 8, 14 + 20 + 6 // offsets in struct __sk_buff, and in the frame
	program, err := ebpf.NewProgram(&ebpf.ProgramSpec{Type: ebpf.SchedCLS, License: "Dual BSD/GPL", Instructions: asm.Instructions{
		asm.LoadMem(asm.R4, asm.R1, mark, asm.Word),
		asm.JEq.Imm(asm.R4, 0, "pass"),
		asm.Mov.Imm(asm.R2, udpChecksum),
		asm.Mov.Imm(asm.R3, 0),
		asm.Mov.Imm(asm.R5, unix.BPF_F_PSEUDO_HDR|unix.BPF_F_MARK_MANGLED_0),
		asm.FnL4CsumReplace.Call(),
		asm.Mov.Imm(asm.R0, -1).WithSymbol("pass"),
		asm.Return(),
	}})
	must.NoError(t, err)
	defer program.Close()

	index := in(t, h, func() (*net.Interface, error) { return net.InterfaceByName(device) }).Index
	must.NoError(t, h.Do(func() error {
		return pins.AddTCFilter(pins.TCHook{Program: program, Name: name, To: pins.Interface{Index: index}})
	}))
	t.Cleanup(func() { must.NoError(t, h.Do(func() error { return pins.RemoveTCFilters(name, nil) })) })
}

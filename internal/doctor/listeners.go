package doctor

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
)

// listeners returns the ports on which this host's programs listen at an IPv4 address, as in
// "TCP 22, 80". The folder is the network namespace's in /proc.
func listeners(folder string, addr netip.Addr) (lists []string) {
	own := fmt.Sprintf("%08X", binary.NativeEndian.Uint32(addr.AsSlice()))
	for _, protocol := range []struct{ name, state string }{{"tcp", "0A"}, {"udp", "07"}} {
		v4, _ := os.ReadFile(folder + "/" + protocol.name) // the list only illustrates a finding
		v6, _ := os.ReadFile(folder + "/" + protocol.name + "6")
		var ports []uint64
		for line := range strings.Lines(string(v4) + string(v6)) {
			if words := strings.Fields(line); len(words) > 3 && words[3] == protocol.state {
				host, hex, _ := strings.Cut(words[1], ":")
				port, err := strconv.ParseUint(hex, 16, 16)
				if err == nil && (host == own || strings.Trim(host, "0") == "") {
					ports = append(ports, port)
				}
			}
		}

		slices.Sort(ports)
		if len(ports) > 0 {
			lists = append(lists, strings.ToUpper(protocol.name)+" "+strings.ReplaceAll(strings.Trim(fmt.Sprint(slices.Compact(ports)), "[]"), " ", ", "))
		}
	}

	return lists
}

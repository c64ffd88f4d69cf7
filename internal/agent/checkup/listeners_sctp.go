package checkup

import (
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"strconv"
	"strings"
)

// readSCTPListeners returns none if the module sctp is not loaded.
func readSCTPListeners() ([]listener, error) {
	table, err := os.ReadFile("/proc/thread-self/net/sctp/eps")
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("list SCTP sockets: %w", err)
	}

	return parseSCTPListeners(string(table)), nil
}

// parseSCTPListeners parses the columns ENDPT SOCK STY SST HBKT LPORT UID INODE LADDRS. A socket
// may have several addresses.
func parseSCTPListeners(table string) (all []listener) {
	const listening = "10"
	for line := range strings.Lines(table) {
		fields := strings.Fields(line)
		if len(fields) < 9 || fields[3] != listening {
			continue
		}

		port, errPort := strconv.ParseUint(fields[5], 10, 16)
		for _, text := range fields[8:] {
			if addr, err := netip.ParseAddr(text); err == nil && errPort == nil {
				all = append(all, listener{netip.AddrPortFrom(addr.Unmap(), uint16(port))})
			}
		}
	}

	return all
}

package ipvs

import (
	"bufio"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

// Connections calls visit for each entry of the connection table, until it returns false. The kernel lists neither
// Forwarding nor Active. It returns ErrNotLoaded without the module.
func Connections(visit func(lvs.Connection) bool) error {
	file, err := os.Open(procNet + "ip_vs_conn")
	if errors.Is(err, fs.ErrNotExist) {
		return ErrNotLoaded
	}
	if err != nil {
		return fmt.Errorf("list the connections of ip_vs: %w", err)
	}
	defer file.Close()

	return readConnections(file, visit)
}

// protocols has the names in the first column. IP stands for the template of a firewall-mark service.
var protocols = map[string]lvs.Protocol{"TCP": lvs.TCP, "UDP": lvs.UDP, "SCTP": lvs.SCTP, "IP": lvs.ProtocolNone}

func readConnections(r io.Reader, visit func(lvs.Connection) bool) error {
	lines := bufio.NewScanner(r)
	for lines.Scan() {
		fields := strings.Fields(lines.Text())
		if len(fields) == 0 {
			continue
		}

		protocol, known := protocols[fields[0]]
		if !known {
			continue
		}

		c, err := parseConnection(protocol, fields[1:])
		if err != nil {
			return fmt.Errorf("read the connection %q of ip_vs: %w", lines.Text(), err)
		}
		if !visit(c) {
			return nil
		}
	}

	if err := lines.Err(); err != nil {
		return fmt.Errorf("list the connections of ip_vs: %w", err)
	}

	return nil
}

// parseConnection parses the columns FromIP FPrt ToIP TPrt DestIP DPrt State Expires [PEName PEData].
func parseConnection(protocol lvs.Protocol, fields []string) (lvs.Connection, error) {
	c := lvs.Connection{Protocol: protocol}
	if len(fields) < 8 {
		return c, errors.New("expected at least 9 columns")
	}

	for i, to := range []*netip.AddrPort{&c.Client, &c.Virtual, &c.Destination} {
		var err error
		if *to, err = parseEndpoint(fields[2*i], fields[2*i+1]); err != nil {
			return c, err
		}
	}

	seconds, err := strconv.ParseUint(fields[7], 10, 64)
	if err != nil {
		return c, err
	}
	if seconds < 1<<31 { // the difference wraps around for an entry whose timer is due
		c.Expires = time.Duration(seconds) * time.Second
	}

	// Linux 4.18 lists a UDP template with the state of a UDP flow.
	hasTemplateState := fields[6] == "NONE" || fields[6] == "ASSURED"
	c.Template = c.Client.Port() == 0 && (hasTemplateState || protocol == lvs.UDP)
	for state := range lvs.SCTPRejected + 1 { // the highest of all protocols
		if protocol != lvs.UDP && lvs.StateName(protocol, state) == fields[6] {
			c.State = state
		}
	}

	if len(fields) > 9 {
		c.PEName = fields[8]
		c.PEData = fields[9]
	}

	return c, nil
}

// parseEndpoint parses an address and a port. The port and an IPv4 address are hexadecimal.
func parseEndpoint(address, port string) (netip.AddrPort, error) {
	number, err := strconv.ParseUint(port, 16, 16)
	if err != nil {
		return netip.AddrPort{}, err
	}

	if raw, err := hex.DecodeString(address); err == nil && len(raw) == 4 {
		return netip.AddrPortFrom(netip.AddrFrom4([4]byte(raw)), uint16(number)), nil
	}

	addr, err := netip.ParseAddr(address)
	return netip.AddrPortFrom(addr, uint16(number)), err
}

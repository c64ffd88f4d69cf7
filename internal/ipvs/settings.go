package ipvs

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	netlinkipvs "github.com/cloudflare/ipvs"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
)

// Timeouts returns the timeouts that "ipvsadm --set" changes. It fails as Services does.
func Timeouts() (lvs.Timeouts, error) { return withClient(readTimeouts) }

func readTimeouts(client netlinkipvs.Client) (lvs.Timeouts, error) {
	c, err := client.Config()
	if err != nil {
		return lvs.Timeouts{}, fmt.Errorf("read the timeouts of ip_vs: %w", err)
	}

	duration := func(n uint32) time.Duration { return time.Duration(n) * time.Second }
	return lvs.Timeouts{
		TCP:    duration(c.TCPTimeout),
		TCPFin: duration(c.TCPFinTimeout),
		UDP:    duration(c.UDPTimeout),
	}, nil
}

// BackupOnly reports whether net.ipv4.vs.backup_only is set. ip_vs then forwards nothing while a backup daemon runs.
func BackupOnly() bool {
	value, err := sysctl.Get(settingsFolder + "backup_only")
	return err == nil && value != "0"
}

// FTPPorts returns the ports on which the module ip_vs_ftp follows FTP. It returns none if that module is not loaded.
func FTPPorts() ([]uint16, error) {
	text, err := os.ReadFile(procNet + "ip_vs_app")
	if err != nil {
		return nil, fmt.Errorf("list the helpers of ip_vs: %w", err)
	}
	return parseFTPPorts(string(text)), nil
}

// parseFTPPorts parses the columns prot, port, usecnt and name.
func parseFTPPorts(text string) (ports []uint16) {
	for line := range strings.Lines(text) {
		if fields := strings.Fields(line); len(fields) == 4 && fields[3] == "ftp" {
			if port, err := strconv.ParseUint(fields[1], 10, 16); err == nil {
				ports = append(ports, uint16(port))
			}
		}
	}

	return ports
}

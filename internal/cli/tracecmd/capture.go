package tracecmd

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"
	"github.com/gopacket/gopacket/pcapgo"
	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/text/units"
)

// maxSnap is the most bytes of a packet that the data path can capture (EVENT_FRAME in its C).
const maxSnap = 2048

// newCaptureCommand returns `drover capture`, which writes packets to a pcapng file. XDP runs before tcpdump can see a
// packet.
func newCaptureCommand(env *ui.Env) *cobra.Command {
	var w watchFlags
	snap := units.SizeFlag(maxSnap)
	cmd := &cobra.Command{
		Use:   "capture FILE [FILTER]",
		Short: "Write packets to a pcapng file, before and after forwarding",
		Long: `Write packets to a pcapng file, as they arrive and as they leave the data path,
until interrupted. Wireshark and "tcpdump -r" read it. Running tcpdump on the
director misses the packets that are forwarded at XDP.

The file has two interfaces, "before" and "after". An existing FILE is
overwritten; - is the standard output.

` + filterHelp,
		Example: "  drover capture /tmp/vip.pcapng host 192.0.2.10 port 80 --for 10s",
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return usage.Errorf("capture: expected FILE, and optionally a filter")
			}

			filter, err := parseFilter(args[1:])
			if err != nil {
				return err
			}

			if snap < 14 || snap > maxSnap {
				return usage.Errorf("--snaplen %d: expected 14 to %d bytes", snap, maxSnap)
			}

			file := env.Stdout
			if args[0] != "-" {
				made, err := os.OpenFile(args[0], os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600) // the packets hold users' data
				if err != nil {
					return err
				}
				defer made.Close()
				file = made
			}

			return capture(cmd, env, file, filter, uint32(snap), w)
		},
	}

	w.addTo(cmd)
	cmd.Flags().Var(&snap, "snaplen", "bytes of each packet to keep")
	return cmd
}

func capture(cmd *cobra.Command, env *ui.Env, file io.Writer, filter datapath.Filter, snap uint32, w watchFlags) error {
	writer, err := newCaptureFile(file)
	if err != nil {
		return err
	}

	packets := 0
	hidden, err := w.watch(cmd.Context(), filter, snap, func(e *datapath.Event) error {
		packets++
		return writer.write(e)
	})

	err = errors.Join(err, writer.Flush())
	if err == nil {
		_, err = fmt.Fprintf(env.Stderr, "drover: %s packets, before and after\n", human.Number(uint64(packets)))
	}

	if hidden > 0 {
		fmt.Fprintf(env.Stderr, "drover: %s more packets came too fast and were not written\n", human.Number(hidden))
	}

	return err
}

// A captureFile is a pcapng file with two interfaces: one for packets as they arrive, and one for them after the data
// path.
type captureFile struct {
	*pcapgo.NgWriter
	after int
}

func newCaptureFile(file io.Writer) (*captureFile, error) {
	options := pcapgo.NgWriterOptions{SectionInfo: pcapgo.NgSectionInfo{Application: "drover capture"}}
	writer, err := pcapgo.NewNgWriterInterface(file,
		pcapgo.NgInterface{Name: "before", LinkType: layers.LinkTypeEthernet}, options)
	if err != nil {
		return nil, err
	}

	after, err := writer.AddInterface(pcapgo.NgInterface{Name: "after", LinkType: layers.LinkTypeEthernet})
	return &captureFile{writer, after}, err
}

func (f *captureFile) write(e *datapath.Event) error {
	info := gopacket.CaptureInfo{Timestamp: e.At, CaptureLength: len(e.Frame), Length: e.Length}
	if e.Outcome.Name != "" {
		info.InterfaceIndex = f.after
	}
	return f.WritePacket(info, e.Frame)
}

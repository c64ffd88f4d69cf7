package clustercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os/signal"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/member"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/census"
	"github.com/drover-lvs/drover/internal/sys/namespace"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// presenceTimeout bounds the wait for a new member's agent to reach etcd.
const presenceTimeout = 30 * time.Second

// newcomerFlags are what init and join have in common.
type newcomerFlags struct {
	agent         clusterAgent
	name, address string
}

func (f *newcomerFlags) add(cmd *cobra.Command, defaultAddress string) {
	cmd.Flags().StringVar(&f.name, "name", "", "this machine's `NAME` in the cluster (default: the host name)")
	cmd.Flags().StringVar(&f.address, "address", "",
		"the `ADDRESS` at which the others reach this machine, not a VIP (default: "+defaultAddress+")")
	f.agent.addFlags(cmd.Flags())
}

// newcomer describes this machine. Without --address, it calls guess.
func (f *newcomerFlags) newcomer(
	ctx context.Context,
	env *ui.Env,
	guess func() (netip.Addr, error),
) (n member.Newcomer, err error) {
	host, _, _ := strings.Cut(namespace.Machine(), ".")
	n.Folder = cluster.Folder(env.Getenv)
	n.Name = cmp.Or(f.name, host)

	if err := member.CheckOutside(n.Folder); err != nil {
		return n, err
	}

	if f.address == "" {
		n.Address, err = guess()
	} else if n.Address, err = netip.ParseAddr(f.address); err != nil {
		err = usage.Errorf("--address %q: expected an IP address of this machine", f.address)
	}

	n.Address = n.Address.Unmap()
	if err == nil {
		n.Settings, err = f.agent.inspect(ctx)
	}

	return n, err
}

// startMember gets the agent running, and returns a session once the cluster sees this machine. If that fails, it calls
// undo and puts the agent back as it was.
func startMember(ctx context.Context, agent *clusterAgent, folder string, undo func() error) (*cluster.Session, error) {
	s, err := cluster.Open(folder)
	if err != nil {
		return nil, errors.Join(err, undo())
	}

	err = agent.start(ctx)
	if err == nil {
		err = awaitPresence(ctx, s)
	}
	if err != nil {
		s.Close()
		return nil, errors.Join(err, agent.rollBack(), undo())
	}

	return s, nil
}

func awaitPresence(ctx context.Context, s *cluster.Session) error {
	for end := time.Now().Add(presenceTimeout); ; {
		c, err := census.Read(ctx, s)
		if _, present := c.Seen.Present[s.Self().ID]; present {
			return nil
		}

		switch endpoints := s.Roster().Endpoints; {
		case time.Now().Before(end):
		case err == nil:
			return errors.New("the agent has not announced this machine: see drover agent logs")
		case len(endpoints) > 0:
			return fmt.Errorf("etcd at %s: %w", strings.Join(endpoints, ", "), err)
		default:
			return fmt.Errorf("%w; open the port after the cluster port, by default %d, on the voters",
				err, member.DefaultPort+1)
		}

		if err := sleep.For(ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}
}

// addressTowards returns the source address of this machine's packets to HOST:PORT. It sends nothing.
func addressTowards(address string) (netip.Addr, error) {
	conn, err := net.Dial("udp", address)
	if err != nil {
		return netip.Addr{}, fmt.Errorf("can't reach the director: %w", err)
	}
	defer conn.Close()
	return conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr(), nil
}

func newJoinCommand(env *ui.Env) *cobra.Command {
	var f newcomerFlags
	var replace string
	cmd := &cobra.Command{
		Use:   "join DIRECTOR[:PORT] TOKEN",
		Short: "Join this machine to a cluster",
		Long: `Join the cluster of the director that made the token. With - as TOKEN, it is
read from standard input. The command adds the block cluster { } to drover.conf,
and starts or reloads the agent. If it fails, the machine is as it was.`,
		Args: usage.ExactArgs("DIRECTOR TOKEN", 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			director, token, err := parseJoin(args[0], args[1], env.Stdin)
			if err != nil {
				return err
			}

			ctx, stop := signal.NotifyContext(cmd.Context(), unix.SIGINT, unix.SIGTERM)
			defer stop()

			n, err := f.newcomer(ctx, env, func() (netip.Addr, error) { return addressTowards(director) })
			if err != nil {
				return err
			}

			undo, err := n.Join(ctx, director, token, replace)
			if err != nil {
				return err
			}

			s, err := startMember(ctx, &f.agent, n.Folder, undo)
			if err != nil {
				return fmt.Errorf("%w\nthe token is used up: run drover cluster token for the next try", err)
			}
			defer s.Close()

			return ui.NewPrinter(env).Paragraph(ui.Plain, fmt.Sprintf("%s has joined as %s, with the ID %s and the address %v.",
				n.Name, rolesText(s.Self().Roles), s.Self().ID, n.Address), "")
		},
	}

	f.add(cmd, "the one that leads to the director")
	cmd.Flags().StringVar(&replace, "replace", "", "take the place of the machine with this `ID`, as after a reinstall")
	return cmd
}

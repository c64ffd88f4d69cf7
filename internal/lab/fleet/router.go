package fleet

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
)

// A Router is the routing daemon on a fleet's router.
type Router string

// The routers. With NoRouter, nothing answers the directors, and the caller sets the routes: see SetRoutes.
const (
	Bird     Router = ""
	FRR      Router = "frr"
	NoRouter Router = "none"
)

func (f *Fleet) startRouter(ctx context.Context) error {
	// Hash addresses, protocol and ports. Policy 1 would take the hash of the client's socket, which crosses a veth and
	// changes with each retransmission.
	err := f.Do(lab.Gate, func() (err error) {
		for _, family := range []string{"ipv4", "ipv6"} {
			err = errors.Join(err, sysctl.Set("net/"+family+"/fib_multipath_hash_fields", "55"), sysctl.Set("net/"+family+"/fib_multipath_hash_policy", "3"))
		}
		return errors.Join(err, f.discardUnrouted())
	})
	switch {
	case err != nil || f.config.Router == NoRouter:
		return err
	case f.config.Router == FRR:
		return f.startFRR(ctx)
	}

	return f.StartBird(ctx, lab.Gate, f.birdConfig())
}

const birdHead = `router id 192.0.2.254;
log stderr all;
protocol device {}
protocol bfd { interface "*" { interval 100 ms; multiplier 3; }; }
protocol kernel { ipv4 { export where source = RTS_BGP; }; merge paths on; }
protocol kernel { ipv6 { export where source = RTS_BGP; }; merge paths on; }
protocol direct { ipv4; ipv6; interface "eth0"; }
`

// birdConfig names the sessions like director1_v4. Each offers the clients' network, which a director must ignore.
func (f *Fleet) birdConfig() string {
	text := birdHead
	options := "bfd on; graceful restart off;"
	if f.config.GracefulRestart {
		options = "graceful restart aware;"
	}
	if f.config.Password != "" {
		options += fmt.Sprintf(" password %q;", f.config.Password)
	}

	for _, node := range f.Directors {
		for _, vip := range f.Topology.VIPs {
			text += fmt.Sprintf("protocol bgp %s_%s {\n    local as %d; neighbor %v as %d; passive on; error wait time 1, 2; %s\n"+
				"    ip%[2]s { import all; export where source = RTS_DEVICE; };\n}\n", node, familyOf(vip), RouterAS, f.Front(node, vip), DirectorAS, options)
		}
	}

	return text
}

// StartBird runs bird2 on a node, and waits until it takes commands.
func (f *Fleet) StartBird(ctx context.Context, node, config string) error {
	file := f.File(node + ".bird")
	socket := f.File(node + ".ctl")
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		return err
	}
	return f.startDaemon(ctx, node, node+"-bird", socket, exec.Command("bird", "-f", "-c", file, "-s", socket))
}

// Birdc sends a command to the bird of a node, and returns the answer.
func (f *Fleet) Birdc(ctx context.Context, node, command string) (string, error) {
	out, err := f.Exec(ctx, node, "birdc", "-s", f.File(node+".ctl"), command)
	return string(out), err
}

func (f *Fleet) bgpdConfig() string {
	text := fmt.Sprintf("router bgp %d\n bgp router-id 192.0.2.254\n no bgp ebgp-requires-policy\n no bgp default ipv4-unicast\n", RouterAS)
	for _, vip := range f.Topology.VIPs {
		group := "directors_" + string(familyOf(vip))
		text += fmt.Sprintf(" neighbor %s peer-group\n neighbor %[1]s remote-as %d\n neighbor %[1]s passive\n neighbor %[1]s bfd\n",
			group, DirectorAS)
		if f.config.Password != "" {
			text += fmt.Sprintf(" neighbor %s password %s\n", group, f.config.Password)
		}

		for _, node := range f.Directors {
			text += fmt.Sprintf(" neighbor %v peer-group %s\n", f.Front(node, vip), group)
		}

		text += fmt.Sprintf(" address-family ip%s unicast\n  neighbor %s activate\n exit-address-family\n",
			familyOf(vip), group)
	}

	return text
}

func (f *Fleet) bfddConfig() string {
	text := "bfd\n"
	for _, node := range f.Directors {
		for _, vip := range f.Topology.VIPs {
			text += fmt.Sprintf(" peer %v local-address %v interface eth1\n  receive-interval 100\n  transmit-interval 100\n exit\n",
				f.Front(node, vip), f.Front(lab.Gate, vip))
		}
	}

	return text
}

func (f *Fleet) startFRR(ctx context.Context) error {
	folder := f.File("frr")
	if err := errors.Join(os.Mkdir(folder, 0o755), os.Chmod(folder, 0o777|os.ModeSticky)); err != nil { // the daemons become user frr
		return err
	}

	for _, d := range []struct{ name, config string }{{"zebra", ""}, {"bfdd", f.bfddConfig()}, {"bgpd", f.bgpdConfig()}} {
		file := folder + "/" + d.name
		if err := os.WriteFile(file+".conf", []byte(d.config), 0o644); err != nil {
			return err
		}

		args := []string{"-f", file + ".conf", "-i", file + ".pid", "-z", folder + "/zserv.api", "--vty_socket", folder, "-P", "0", "--log", "stdout"}
		if d.name == "bfdd" {
			args = append(args, "--bfdctl", file+".sock")
		}

		if err := f.startDaemon(ctx, lab.Gate, d.name, file+".vty", exec.Command("/usr/lib/frr/"+d.name, args...)); err != nil {
			return err
		}
	}

	return nil
}

// startDaemon starts a program, and waits until it has made its socket.
func (f *Fleet) startDaemon(ctx context.Context, node, name, socket string, cmd *exec.Cmd) error {
	p, err := f.StartDaemon(ctx, node, name, cmd)
	if err != nil {
		return err
	}

	return poll(ctx, 20*time.Millisecond, func() (bool, error) {
		if !p.Alive() {
			log, _ := os.ReadFile(f.File(name + ".log"))
			return true, fmt.Errorf("%s has ended: %s", name, log)
		}
		_, err := os.Stat(socket)
		return err == nil, err
	})
}

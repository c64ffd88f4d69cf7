package twin

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/director"
	"github.com/drover-lvs/drover/internal/director/api"
)

type drover struct {
	daemon
	binary  string
	client  *api.Client
	systemd net.PacketConn // receives READY=1 after a start or reload
}

// prepare opens the sockets.
func (d *drover) prepare() (err error) {
	if d.systemd, err = net.ListenPacket("unixgram", d.path("systemd")); err != nil {
		return err
	}

	return d.netns.run(func() error {
		socket, err := director.RunFile(".sock")
		d.client = api.NewClient(socket)
		return err
	})
}

func (d *drover) start() error {
	if d.client == nil {
		if err := d.prepare(); err != nil {
			return err
		}
	}

	cmd := exec.Command(d.binary, "director", "--log-console", "-f", d.path("keepalived.conf"))
	cmd.Env = append(os.Environ(), "NOTIFY_SOCKET="+d.path("systemd"))

	if err := d.launch(d.netns, cmd); err != nil {
		return err
	}

	return d.awaitReady()
}

func (d *drover) reload() error {
	if d.process.ended() {
		return nil
	}
	return errors.Join(d.process.Signal(unix.SIGHUP), d.awaitReady())
}

func (d *drover) awaitReady() error {
	message := make([]byte, 4096)
	return await("Drover to be ready", func() bool {
		_ = d.systemd.SetReadDeadline(time.Now().Add(100 * time.Millisecond)) // the socket is open
		n, _, _ := d.systemd.ReadFrom(message)
		return strings.Contains(string(message[:n]), "READY=1") || d.process.ended()
	})
}

func (d *drover) close() error {
	err := d.stop()
	if d.systemd != nil {
		err = errors.Join(err, d.systemd.Close())
	}
	return err
}

func (d *drover) observe(o observation) error {
	if d.process.ended() {
		return nil
	}

	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()

	snapshot, err := d.client.Status(ctx)
	if err != nil {
		return fmt.Errorf("ask Drover for its state: %w", err)
	}

	o["running"] = "yes"
	for _, in := range snapshot.VRRP {
		o["state "+in.Name] = in.State
		o["priority "+in.Name] = strconv.Itoa(in.Priority)
	}

	return nil
}

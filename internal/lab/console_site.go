package lab

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/drover-lvs/drover/internal/net/trust"
)

// Templates for the directors' configuration in a lab with consoles. The VRRP instances are in vrrp.go.
const (
	siteHead = `global_defs {
    router_id %s
}

drover {
    api_user %d administer delegate
    machines {
        key_file %s
%s    }
%s}
`
	siteSync = `    connection_sync {
        interface eth0
        key_file %s
    }
`
	siteService = `
virtual_server %v %d {
    protocol TCP
    lb_kind %s
    lb_algo %s
    delay_loop 1
%s}
`
	siteServer = `    real_server %v %d {
        weight %d
        HTTP_GET {
            url {
                path /
            }
            connect_timeout 3
            retry 1
            delay_before_retry 1
        }
    }
`
)

// writeSite prepares a lab with consoles. It creates the keys for directors and agents, and writes
// a separate configuration file for each director, which that director's console may edit.
func (l *Lab) writeSite(context.Context) error {
	if _, err := trust.MakeKeys(l.folder); err != nil {
		return err
	}

	var peers, sync string
	if l.Config.Directors > 1 {
		for _, node := range l.Topology.directors {
			peers += fmt.Sprintf("        director %v\n", l.Topology.Addr(node, l.firstFamily()))
		}
	}

	if l.Config.Directors > 1 && l.Config.Keepalived == "" {
		key := filepath.Join(l.folder, "sync.key")
		if err := os.WriteFile(key, []byte(rand.Text()+rand.Text()), 0o600); err != nil {
			return err
		}
		sync = fmt.Sprintf(siteSync, key)
	}

	for _, node := range l.Topology.directors {
		head := fmt.Sprintf(siteHead, node, consoleUser, filepath.Join(l.folder, trust.Director.FileName()), peers, sync)
		if err := os.WriteFile(l.nodeFile(node, "conf"), []byte(head+l.siteBody()), 0o644); err != nil {
			return err
		}
	}

	return nil
}

func (l *Lab) firstFamily() Family {
	if l.Config.Family == V6 {
		return V6
	}
	return V4
}

// siteBody returns the configuration that all directors share: the lab's VRRP instances, if it makes any, and an
// include of Config.Keepalived or else two example services.
func (l *Lab) siteBody() (text string) {
	switch c := l.Config; {
	case c.Services:
		return c.services()
	case c.Directors > 1 && !c.OwnVRRP:
		text = c.vrrp()
	case c.Keepalived != "":
		text = "include " + c.Keepalived + "\n"
	}

	if l.Config.Keepalived != "" {
		return text
	}

	return text + l.siteService(tcpPorts[0], "wrr", 3, 2, 1) + l.siteService(tcpPorts[1], "wlc", 1, 1)
}

func (l *Lab) siteService(port int, scheduler string, weights ...int) string {
	var servers strings.Builder
	for i, weight := range weights {
		fmt.Fprintf(&servers, siteServer, l.Topology.Addr(Servers[i], l.firstFamily()), port, weight)
	}
	return fmt.Sprintf(siteService, l.Topology.VIPs[0], port, strings.ToUpper(string(l.Config.Mode)), scheduler, &servers)
}

func (l *Lab) startAgents(ctx context.Context) error {
	for _, node := range Servers {
		file := l.nodeFile(node, "conf")
		text := fmt.Sprintf("directors {\n    key_file %s\n    name %s\n}\n",
			filepath.Join(l.folder, trust.Agent.FileName()), node)
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			return err
		}

		cmd := exec.Command(l.Config.Program, "agent", "-l", "-f", file, "--state", l.nodeFile(node, "agent"))
		if err := l.startHelper(ctx, job(node, "agent"), cmd); err != nil {
			return err
		}
	}

	return nil
}

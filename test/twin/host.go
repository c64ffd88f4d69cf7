package twin

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/drover-lvs/drover/internal/sys/sysctl"
)

// links are a host's interfaces. Each has the addresses that end in 1. Its cable leads to a bridge
// in the far namespace, which has those that end in 2, so a peer keeps its carrier whatever happens
// to the cable.
var links = []string{"e0", "e1", "e2"}

// helpers are the scripts in a host's folder.
var helpers = map[string]string{
	"call":   `echo "$*" >>"${0%/*}/calls"`,
	"exit":   `read -r status <"${0%/*}/$1"; exit "$status"`,
	"reader": `echo "${1##*/} reader" >>"${0%/*}/calls"; exec sleep 3600`,
}

// A host is one of the twins, with its surroundings.
type host struct {
	near, far *netns
	folder    string
	variables *strings.Replacer
	director  program
	peer      *keepalived
	recorder  *recorder
}

// build sets up the folder and the network.
func (h *host) build() (err error) {
	if err := os.MkdirAll(filepath.Join(h.folder, "peer"), 0o755); err != nil {
		return err
	}

	for name, text := range helpers {
		err = errors.Join(err, h.write(name, text))
	}

	for _, name := range []string{"S1", "S2", "F1", "F2"} {
		err = errors.Join(err, h.write(name, "0"))
	}

	for _, n := range []*netns{h.near, h.far} {
		err = errors.Join(err, n.run(func() error {
			// A new namespace inherits the machine's IPv4 settings.
			return errors.Join(sysctl.Set("net/ipv4/conf/all/rp_filter", "0"), sysctl.Set("net/ipv4/conf/default/rp_filter", "0"),
				sysctl.Set("net/ipv6/conf/default/accept_dad", "0"), sysctl.Set("net/ipv6/conf/default/accept_ra", "0"),
				sysctl.Set("net/ipv6/conf/all/keep_addr_on_down", "1"))
		}))
	}

	far := []string{"link set lo up"}
	for _, link := range links {
		far = append(far, "link add br-"+link+" type bridge mcast_snooping 0", "link add keep-"+link+" type veth peer name kept-"+link,
			"link set keep-"+link+" master br-"+link+" up", "link set kept-"+link+" up")
		far = append(far, addressLines(link, "br-"+link, "2")...)
	}

	if err = errors.Join(err, h.far.ip(far...), h.plug(links...)); err != nil {
		return err
	}

	if err := h.near.ip("link set lo up", "route add default via 192.0.2.2"); err != nil {
		return err
	}

	h.recorder, err = newRecorder(h.near, h.folder)
	return err
}

func addressLines(link, device, last string) []string {
	v4, v6 := networks4[link], networks6[link]
	return []string{
		"address add " + v4.prefix + last + v4.length + " dev " + device, "address add " + v6.prefix + last + v6.length + " dev " + device + " nodad",
		"link set " + device + " up",
	}
}

// plug creates cables. The indexes of a cable's ends differ, or the kernel would report its carrier
// up to a second late.
func (h *host) plug(names ...string) error {
	var create, near, far []string
	for _, link := range names {
		create = append(create, fmt.Sprintf("link add %[1]s index 100%[2]s type veth peer name %[1]s address 02:00:00:00:00:1%[2]s netns %[3]d",
			link, link[1:], h.near.thread))
		far = append(far, "link set "+link+" master br-"+link+" up")
		near = append(near, addressLines(link, link, "1")...)
	}

	if err := h.far.ip(append(create, far...)...); err != nil {
		return err
	}

	return h.near.ip(near...)
}

// write replaces a file of the folder in one step.
func (h *host) write(name, text string) error {
	path := filepath.Join(h.folder, name)
	if err := os.WriteFile(path+".new", []byte(text+"\n"), 0o644); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

// apply carries out a step. file is the configuration in force after it.
func (h *host) apply(step Step, file File) error {
	words := strings.Fields(step.Line)
	if step.File != nil {
		if err := h.write("keepalived.conf", h.variables.Replace(file.String())); err != nil {
			return err
		}
	}

	switch words[0] {
	case "start":
		return h.director.start()
	case "reload":
		return h.director.reload()
	case "stop":
		return h.director.stop()
	case "ip":
		return tryIP(h.near, words[1:])
	case "far":
		return tryIP(h.far, words[2:])
	case "plug":
		return unlessRefused(h.plug(words[1]))
	case "sysctl":
		return h.near.run(func() error { return sysctl.Set(words[1], words[2]) })
	case "write":
		return h.write(words[1], strings.Join(words[2:], " "))
	case "peer":
		if words[1] == "off" {
			return h.peer.stop()
		}
		return errors.Join(h.write("peer/keepalived.conf", h.variables.Replace(file.peerFile(words[1]).String())), h.peer.start())
	}

	return fmt.Errorf("unknown step %q", step.Line)
}

func tryIP(n *netns, args []string) error {
	_, err := n.output(exec.Command("ip", append([]string{"-loops", "1"}, args...)...)) // else a flush races with a director that restores
	return unlessRefused(err)
}

// unlessRefused drops the error of an ip command that has nothing to work on, such as a link that
// is gone. If that is so on only one host, the step before has shown the difference.
func unlessRefused(err error) error {
	if _, refused := errors.AsType[*exec.ExitError](err); refused {
		return nil
	}
	return err
}

func (h *host) close() error {
	err := errors.Join(h.director.close(), h.peer.close(), h.recorder.close())
	h.near.close()
	h.far.close()
	return err
}

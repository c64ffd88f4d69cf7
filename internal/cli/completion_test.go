package cli

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/clitest"
)

// The last word is cobra's directive: with :0 the shell offers files, with :4 it does not.
func TestCompletion(t *testing.T) {
	t.Setenv("DROVER_RUN", t.TempDir())

	for line, want := range map[string]string{
		"lab up --mode ":              "dr fnat nat tun :4",
		"lab up --mode nat --layout ": "gateway one-arm :4",
		"realserver up --tunnel ":     "kernel none xdp :4",
		"mark add --proto ":           "sctp tcp udp :4",
		"tune set drop":               "drop_entry drop_packet :4",
		"tune set drop_entry ":        ":4",
		"acl add ":                    "allow deny :4",
		"backup verify ":              "all :4",
		"datapath vip 192.0.2.100 ":   "active standby :4",
		"help al":                     "all List every command :4",
		"help lab al":                 ":4",
		"help zebra":                  ":4",
		"config check ":               ":0",
		"config check -f ":            ":0",
		"failover ":                   ":4",
		"drain nonsense ":             ":4",
		"ipvsadm ":                    ":4",
		"lab stop --name nolab ":      ":4",
	} {
		_, stdout, _ := runDrover(strings.Split("__complete "+line, " ")...)
		clitest.Equal(t, line, want, strings.Join(strings.Fields(stdout), " "))
	}
}

package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/must"
)

// TestDifferences edits a file, and checks the reported changes of its model.
func TestDifferences(t *testing.T) {
	t.Parallel()

	const text = `global_defs {
 router_id lvs1
}
vrrp_instance VI_1 {
 interface lo
 virtual_router_id 51
 priority 100
 virtual_ipaddress {
  192.0.2.1/32
 }
}
virtual_server 192.0.2.1 80 {
 lvs_sched rr
 lvs_method DR
 protocol TCP
 real_server 198.51.100.11 80 {
  TCP_CHECK {
   connect_timeout 3
  }
  TCP_CHECK {
   connect_port 81
  }
 }
}
`

	model := func(text string) Block {
		file := filepath.Join(t.TempDir(), "k.conf")
		must.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		c, _, err := Load(file, Options{})
		must.NoError(t, err)

		b, err := c.Model()
		must.NoError(t, err)
		return b
	}

	const server = "virtual server [192.0.2.1]:tcp:80: real server [198.51.100.11]:tcp:80: "
	for _, c := range []struct {
		name, old, edited string
		want              []string
	}{
		{"nothing", "", "", nil},
		{"a comment", "lvs_sched rr", "lvs_sched rr # fair", nil},
		{"a global setting", "lvs1", "lvs2", []string{"router id lvs1 becomes lvs2"}},
		{"a virtual router", "priority 100", "priority 150", []string{"vrrp instance VI_1: priority 100 becomes 150"}},
		{"its address", "192.0.2.1/32", "192.0.2.2/32", []string{"vrrp instance VI_1: address 192.0.2.1/32 is removed", "vrrp instance VI_1: new address 192.0.2.2/32"}},
		{"what was not there", "lvs_sched rr", "lvs_sched rr\n omega\n persistence_timeout 50", []string{
			"virtual server [192.0.2.1]:tcp:80: omega no becomes yes", "virtual server [192.0.2.1]:tcp:80: persistence 0 becomes 50",
		}},
		{"the second of two checks", "connect_port 81", "connect_port 82", []string{server + "check TCP_CHECK (2): connect to 198.51.100.11:81 becomes 198.51.100.11:82"}},
		{"a server", "198.51.100.11", "198.51.100.12", []string{
			"virtual server [192.0.2.1]:tcp:80: real server [198.51.100.11]:tcp:80 is removed", "virtual server [192.0.2.1]:tcp:80: new real server [198.51.100.12]:tcp:80",
		}},
	} {
		if diff := cmp.Diff(c.want, Differences(model(text), model(strings.Replace(text, c.old, c.edited, 1)))); diff != "" {
			t.Errorf("%s (-want +got):\n%s", c.name, diff)
		}
	}
}

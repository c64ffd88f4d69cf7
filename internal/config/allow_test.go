package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/test/must"
)

func TestAllow(t *testing.T) {
	for name, row := range map[string]struct{ instance, service, lines, want, mistake string }{
		"no line":       {"", "192.0.2.1 80", "", "false []", ""},
		"lines add up":  {"no_accept", "192.0.2.1 80", "allow 192.0.2.7 2001:db8::/32\nallow 198.51.100.0/24 192.0.2.7", "true [192.0.2.7/32 198.51.100.0/24]", ""},
		"empty":         {"no_accept", "192.0.2.1 80", "allow", "true []", "expected addresses"},
		"host bits":     {"no_accept", "192.0.2.1 80", "allow 192.0.2.7/24", "true []", "expected 192.0.2.7 or 192.0.2.0/24"},
		"a name":        {"no_accept", "192.0.2.1 80", "allow office", "true []", "expected an address"},
		"mapped":        {"no_accept", "192.0.2.1 80", "allow ::ffff:192.0.2.7", "true []", "expected an address"},
		"a zone":        {"no_accept", "192.0.2.1 80", "allow fe80::1%eth0", "true []", "expected an address"},
		"a netmask":     {"no_accept", "192.0.2.1 80", "allow 192.0.2.0 255.255.255.0", "true [192.0.2.0/32]", "not the netmask"},
		"an exception":  {"no_accept", "192.0.2.1 80", "allow 192.0.2.0/24 !192.0.2.7 guests\nallow 192.0.2.8", "true [192.0.2.8/32]", "no exception"},
		"of a variable": {"no_accept", "192.0.2.1 80", "$NET=192.0.2.0/24\nallow $NET ! 192.0.2.9/30 # guests", "true []", "no exception"},
		"by a variable": {"no_accept", "192.0.2.1 80", "$GUEST=192.0.2.7\nallow 192.0.2.0/24 !$GUEST", "true []", "no exception"},
		"in a variable": {"no_accept", "192.0.2.1 80", "$NET=192.0.2.0/24 !192.0.2.7\nallow $NET # staff\nallow 192.0.2.0/28", "true [192.0.2.0/28]", "no exception"},
		"a sentence":    {"no_accept", "192.0.2.1 80", "allow 192.0.2.0/24 ! 192.0.2.7 needs it", "true [192.0.2.0/24]", ""},
		"a comment":     {"no_accept", "192.0.2.1 80", "allow 192.0.2.0/24 #192.0.2.7", "true [192.0.2.0/24]", ""},
		"an old value":  {"no_accept", "192.0.2.1 80", "allow 192.0.2.0/25 ! 192.0.2.0/24 192.0.2.0/25 203.0.113.7", "true [192.0.2.0/25]", ""},
		"a pattern":     {"no_accept", "192.0.2.1 80", "allow 192.0.2.0/24 !\"192.0.2.*\"", "true []", "no exception"},
		"a range":       {"no_accept", "192.0.2.1 80", "allow 192.0.2.0/24 ! 192.0.2.7-192.0.2.9", "true []", "no exception"},
		"a remark":      {"no_accept", "192.0.2.1 80", "allow 192.0.2.0/24 !2nd floor", "true [192.0.2.0/24]", ""},
		"with a sign":   {"no_accept", "192.0.2.1 80", "allow=192.0.2.7", "true []", "are refused"},
		"a longer word": {"no_accept", "192.0.2.1 80", "allow_from 192.0.2.7", "true []", "are refused"},
		"an empty list": {"no_accept", "192.0.2.1 80", "$NETS=\n~LST(I,$NETS) allow $I", "true []", "expected addresses"},
		"a list":        {"no_accept", "192.0.2.1 80", "~LST(I,7,8) allow 192.0.2.$I", "true [192.0.2.7/32 192.0.2.8/32]", ""},
		"other family":  {"no_accept", "192.0.2.1 80", "allow 2001:db8::/32", "true [] serves nobody", ""},
		"misspelt":      {"no_accept", "192.0.2.1 80", "Alow 192.0.2.7", "true []", "are refused"},
		"no line end":   {"no_accept", "192.0.2.1 80", "delay_loop 5 allow 192.0.2.7", "true []", "are refused"},
		"in a server":   {"no_accept", "192.0.2.1 80", "real_server 192.0.2.12 {\nallow 192.0.2.7\n}", "true []", "are refused"},
		"an argument":   {"", "192.0.2.1 80", `quorum_up "/bin/true ALLOW 192.0.2.7"`, "false []", ""},
		"accept":        {"", "192.0.2.1 80", "allow 192.0.2.7", "", "is not loaded"},
		"the owner":     {"no_accept\npriority 255", "192.0.2.1 80", "allow 192.0.2.7", "", "is not loaded"},
		"another VIP":   {"no_accept", "192.0.2.2 80", "allow 192.0.2.7", "", "is not loaded"},
		"all ports":     {"no_accept", "192.0.2.1 0", "persistence_timeout 9\nallow 192.0.2.7", "", "is not loaded"},
		"a mark":        {"no_accept", "fwmark 1", "allow 192.0.2.7", "", "is not loaded"},
	} {
		file := filepath.Join(t.TempDir(), "keepalived.conf")
		text := "vrrp_instance a {\ninterface eth0\nvirtual_router_id 1\n" + row.instance + "\nvirtual_ipaddress {\n192.0.2.1\n}\n}\n" +
			"virtual_server " + row.service + " {\nprotocol TCP\nlb_algo rr\nlb_kind DR\n" + row.lines + "\nreal_server 192.0.2.11 {\n}\n}\n"
		must.NoError(t, os.WriteFile(file, []byte(text), 0o600))

		c, findings, err := Load(file, Options{})
		must.NoError(t, err)

		var got, mistake string
		for _, v := range c.VirtualServers {
			got = fmt.Sprint(v.Restricted, v.AllowedAt(v.Services[0].Addr.Addr()))
			if model, _ := c.Model(); strings.Contains(fmt.Sprint(model.Blocks("virtual_servers")), "allow") != v.Restricted {
				t.Errorf("%s: the model is %v", name, model)
			}
		}

		for _, f := range findings {
			if f.Severity == syntax.Error {
				mistake += f.Reason
			} else if strings.Contains(f.Reason, "serves nobody") {
				got += " serves nobody"
			}
		}

		if got != row.want || !strings.Contains(mistake, row.mistake) || row.mistake == "" && mistake != "" || (mistake != "") != (len(c.LeftOut) > 0) {
			t.Errorf("%s: got %q and %q, want %q and %q", name, got, mistake, row.want, row.mistake)
		}
	}
}

func TestStatusNamesWhatMayHoldAllow(t *testing.T) {
	for line, want := range map[string]string{
		"include office.conf":     "include is ignored: no file is named office.conf",
		"include gone/*.conf":     "create the folder of gone/*.conf",
		"includem *.allow":        "includem is ignored",
		"include /":               "is a folder",
		"include ${DIR}/a.conf":   "include is ignored",
		"$OFFICE":                 "$OFFICE is an undefined variable in virtual_server",
		"${OFFICE} 192.0.2.0/24":  "${OFFICE} is an undefined variable",
		"include *.may-be-absent": "[]",
	} {
		file := filepath.Join(t.TempDir(), "keepalived.conf")
		text := "virtual_server 192.0.2.1 80 {\n" + line + "\nreal_server 192.0.2.11 {\n}\n}\n"
		must.NoError(t, os.WriteFile(file, []byte(text), 0o600))

		c, _, err := Load(file, Options{})
		must.NoError(t, err)

		if got := fmt.Sprint(c.LeftOut); !strings.Contains(got, want) || len(c.VirtualServers) != 1 {
			t.Errorf("%s: left out %s, want %q", line, got, want)
		}
	}
}

package machinesconf

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config/configtest"
)

func TestMachines(t *testing.T) {
	t.Parallel()

	c, reasons := configtest.Load(t, "drover {\nmachines {\ndirector 192.0.2.1\ndirector 192.0.2.1\ndirector 0.0.0.0\ndirector\nagent_port 1\nkey_file k\n}\n"+
		"machines {\ndirector 192.0.2.2\nagent_port 2\ndirector_port 3\nkey_file /k\ndirector 233.252.0.1\n}\n}", Part)
	want := []string{
		`director: "0.0.0.0": expected the IP address of a director`, "director: expected one address", `key_file: "k": expected a path that begins with /`,
		"agent_port: it is given twice, so line 7 is ignored: remove one of them", "key_file: it is given twice, so line 8 is ignored: remove one of them",
		`director: "233.252.0.1": expected the IP address of a director`,
	}

	if diff := cmp.Diff(want, reasons); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}

	configtest.Shows(t, c, "machines director 192.0.2.1 director 192.0.2.2 key file /k agent port 2 director port 3")
	c, reasons = configtest.Load(t, "drover { machines { } }\nvirtual_server 192.0.2.100 80 {\nlb_algo wrr\nlb_kind DR\nprotocol TCP\nweight_by_load\nreal_server 192.0.2.11 80 { }\n}", Part)
	if reasons != nil {
		t.Errorf("weight_by_load with the block: %q", reasons)
	}

	configtest.Shows(t, c, "machines key file /etc/drover/director.key agent port 8850 director port 8851")
}

package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

// With enable_script_security, root never runs a script that other users can change, and a message names
// the script. Another user may still run it.
func TestScriptSecurity(t *testing.T) {
	folder := t.TempDir()
	program := filepath.Join(folder, "open", "program")
	for _, err := range []error{
		os.Mkdir(filepath.Dir(program), 0o755), os.Chmod(filepath.Dir(program), 0o777), os.WriteFile(program, []byte("#!/bin/sh\n"), 0o755),
	} {
		must.NoError(t, err)
	}

	text := `global_defs {
script_user USER
SECURITY
lvs_notify_fifo ` + folder + `/fifo
lvs_notify_fifo_script PROGRAM
}
vrrp_script looks {
script "PROGRAM now"
}
vrrp_instance one {
interface eth0
virtual_router_id 5
virtual_ipaddress { 192.0.2.100 }
track_script { looks }
notify_master PROGRAM
}
virtual_server 192.0.2.100 80 {
protocol TCP
lvs_sched rr
lvs_method DR
quorum_up "PROGRAM up"
real_server 192.0.2.11 80 {
notify_down PROGRAM
MISC_CHECK {
misc_path "PROGRAM 1"
}
}
}
`

	notUsed := "PROGRAM will not be run: FOLDER: users other than root could change it"
	for _, c := range []struct {
		name, user, security string
		want                 []string
		used                 int
	}{
		{"root", "root", "enable_script_security", []string{
			"5: enable_script_security: " + notUsed,
			"7: vrrp_script: looks: " + notUsed + ": it is ignored",
			"24: MISC_CHECK: " + notUsed + ": the check is ignored, as if it always succeeded",
		}, 0},
		{"somebody else", "nobody", "enable_script_security", nil, 2},
		{"without it", "root", "", nil, 2},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.want != nil {
				need.Root(t) // the findings name the folder only if root owns the program
			}

			file := filepath.Join(folder, "keepalived.conf")
			written := strings.NewReplacer("USER", c.user, "SECURITY", c.security, "PROGRAM", program).Replace(text)
			must.NoError(t, os.WriteFile(file, []byte(written), 0o600))

			loaded, findings, err := Load(file, Options{})
			must.NoError(t, err)

			var got []string
			for _, f := range findings {
				if strings.Contains(f.Reason, program) {
					line := strings.TrimPrefix(f.String(), file+":")
					got = append(got, strings.NewReplacer(program, "PROGRAM", filepath.Dir(program), "FOLDER").Replace(line))
				}
			}

			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("findings (-want +got):\n%s", diff)
			}

			used := len(loaded.VirtualServers[0].RealServers[0].Checks) + len(loaded.VRRP.Instances[0].Track.Scripts)
			if used != c.used {
				t.Errorf("%d programs look at something, want %d", used, c.used)
			}
		})
	}
}

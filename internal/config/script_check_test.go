package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/must"
)

// TestWhatWouldFailLater: Load warns of scripts, labels and names that would otherwise fail only in a running director.
func TestWhatWouldFailLater(t *testing.T) {
	t.Parallel()

	folder := t.TempDir()
	text := `vrrp_script windows {
script FOLDER/crlf
}
vrrp_script lost {
script FOLDER/none
}
vrrp_instance one {
interface eth0
virtual_router_id 5
virtual_ipaddress {
192.0.2.100 label eth0:a-long-label
}
track_script {
windows
lost
}
notify_master FOLDER/none
notify_backup FOLDER/none
}
vrrp_instance "" {
}
`

	for name, content := range map[string]string{"crlf": "#!/bin/sh\r\n", "conf": strings.ReplaceAll(text, "FOLDER", folder)} {
		must.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(content), 0o700))
	}

	c, findings, err := Load(filepath.Join(folder, "conf"), Options{})
	must.NoError(t, err)

	for _, l := range c.LeftOut {
		findings = append(findings, l.Finding)
	}

	var got []string
	for _, f := range findings {
		got = append(got, fmt.Sprintf("%d: %s", f.At.Line, strings.ReplaceAll(f.Reason, folder, "")))
	}

	want := []string{
		"2: /crlf has CRLF or CR line ends: save it with LF",
		"4: lost: /none can't be run: it is ignored",
		`11: label "eth0:a-long-label": expected at most 15 bytes: the address gets no label`,
		"17: /none does not exist",
		"20: its name is empty: it is ignored",
		"4: vrrp_script lost: /none does not exist",
	}

	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if vips := c.VRRP.Instances[0].VIPs; len(vips) != 1 || vips[0].Label != "" {
		t.Errorf("the VIPs are %v, want one without a label", vips)
	}
}

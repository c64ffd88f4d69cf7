package failover

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config/configtest"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

func TestForesee(t *testing.T) {
	t.Parallel()

	folder := t.TempDir()
	must.NoError(t, os.WriteFile(filepath.Join(folder, "f"), []byte("1 new kernel\n"), 0o600))

	const (
		unicast = "unicast_src_ip 192.0.2.7;unicast_peer {;192.0.2.2;}"
		script  = "vrrp_script s {;timeout 60;script "
		file    = "track_file f {;weight 0;file FOLDER/"
		bfd     = "bfd_instance %s {;neighbor_ip 192.0.2.2;};"
	)

	failsOnce := filepath.Join(t.TempDir(), "s")
	must.NoError(t, os.WriteFile(failsOnce, []byte(`! mkdir "$0$1"`), 0o600))

	secondTime := `"/bin/sh ` + failsOnce + " "
	sessions := map[string]*status.NeighbourStatus{"up": {Reached: true}, "down": {State: "Down"}}
	links.Within(t, func() {
		for _, row := range []struct {
			name, before, lines string
			run                 bool
			want                string // the priority, and then the notes with their lines
		}{
			{"nothing", "", "", true, "100"},
			{"an interface", "", "track_interface {;eth0;eth9;}", false, "100; 9: interface eth9: does not exist"},
			{"a weight", "", "track_interface {;eth9 weight -10;}", false, "90"},
			{"no source", "", unicast, false, "100; 1: vrrp_instance: this host does not have 192.0.2.7, its unicast_src_ip"},
			{"a static source", "static_ipaddress {;192.0.2.7 dev eth0;};", unicast + ";track_src_ip", false, "100"},
			{"the source of an ipvlan", "", "use_ipvlan 192.0.2.7;track_src_ip", false, "100"},
			{"only a VIP", "", "virtual_ipaddress_excluded {;192.0.2.1;}", false, "100; 1: vrrp_instance: eth0 has no IPv4 address"},
			{"a script", script + "/bin/false;};", "track_script {;s;}", true, "100; 12: script s: exit status 1"},
			{"no run", script + "/bin/false;init_fail;};", "track_script {;s;}", false, "100; 13: track_script: s was not tried: only --host runs scripts"},
			{"init_fail", script + "/bin/true;init_fail;rise 3;};", "track_script {;s weight 5;}", true, "105"},
			{"a second try", script + secondTime + "a\";fall 2;};", "track_script {;s;}", true, "100"},
			{"no second try", script + secondTime + "b\";fall 1;};", "track_script {;s;}", true, "100; 13: script s: exit status 1"},
			{"an unused script", script + "/bin/false;};", "", true, "100"},
			{"a file", file + "f;init_file 0;};", "track_file {;f;}", false, "100; 13: file f: FOLDER/f says 1"},
			{"overwritten", file + "f;init_file 0 overwrite;};", "track_file {;f;}", false, "100"},
			{"created", file + "new;init_file 2;};", "track_file {;f weight -3;}", false, "94"},
			{"a process", "vrrp_track_process p {;process no-such;};", "track_process {;p;}", false, "100; 11: process p: 0 of no-such run"},
			{"BFD", fmt.Sprintf(bfd, "up"), "track_bfd {;up;}", false, "100"},
			{"BFD is down", fmt.Sprintf(bfd, "down"), "track_bfd {;down;}", false, "100; 11: bfd down: its session is Down"},
			{"BFD is new", fmt.Sprintf(bfd, "b"), "track_bfd {;b;}", true, "100; 11: track_bfd: b was not tried: no running director has this session"},
		} {
			c, _ := configtest.Load(t, strings.NewReplacer(";", "\n", "FOLDER", folder).Replace(row.before+vrrpInstance("1", row.lines)))
			f := Foresee(t.Context(), c, row.run, func(name string) *status.NeighbourStatus { return sessions[name] })[0]
			got := fmt.Sprint(f.Priority)
			for _, n := range append(f.Faults, f.Untried...) {
				got += fmt.Sprintf("; %d: %s", n.At.Line, strings.TrimPrefix(n.Keyword+": "+n.Text, ": "))
			}

			got = strings.ReplaceAll(got, folder, "FOLDER")
			if got != row.want {
				t.Errorf("%s: got %q, want %q", row.name, got, row.want)
			}
		}

		ended, end := context.WithCancel(t.Context())
		end()

		c, _ := configtest.Load(t, strings.ReplaceAll(script+"\"/bin/sleep 60\";};"+vrrpInstance("1", "track_script {;s;}"), ";", "\n"))
		f := Foresee(ended, c, true, nil)[0]
		if len(f.Faults) > 0 || len(f.Untried) != 1 || !strings.Contains(f.Untried[0].Text, "has not ended") {
			t.Errorf("a script that outlasts the check: %+v", f)
		}
	}, links.Interface{Name: "eth0", Addresses: []string{"192.0.2.1/24"}})

	if entries := must.Get(os.ReadDir(folder)); len(entries) != 1 {
		t.Errorf("the forecast has written a file: %v", entries)
	}
}

func TestUnreadFiles(t *testing.T) {
	t.Parallel()

	text := "track_file f {;file /;};track_file g {;file /no/such;};" + vrrpInstance("1", "track_file {;f;g;}")
	track := newTrackers(nil, slog.New(slog.DiscardHandler))
	track.config, _ = configtest.Load(t, strings.ReplaceAll(text, ";", "\n"))
	track.tracks = track.config.VRRP.Tracks()
	track.setFiles()

	want := []status.LeftOut{{Where: track.config.File, Reason: "track_file f: read /: is a directory"}}
	if diff := cmp.Diff(want, track.unreadFiles()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

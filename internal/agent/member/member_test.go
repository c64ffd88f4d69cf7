package member

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store/memory"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/must"
)

// oldPair returns a director that serves its port, and a server. Both have joined some days ago, and were off since.
func oldPair(t *testing.T, days int) (director, server *member) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must.NoError(t, err)

	address := netip.MustParseAddrPort(l.Addr().String())
	folders := [2]string{t.TempDir(), t.TempDir()}
	then := time.Now().AddDate(0, 0, -days)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(then))
		must.NoError(t, cluster.Init(folders[0], cluster.Machine{Name: "lvs1", Address: address, Roles: []cluster.Role{cluster.Director}}, nil))
		s, err := cluster.OpenOn(folders[0], memory.New().Client())
		must.NoError(t, err)
		defer s.Close()

		must.NoError(t, s.Repair(t.Context()))
		token, err := s.Invite(t.Context(), []cluster.Role{cluster.Server}, time.Hour)
		must.NoError(t, err)

		c := cluster.NewCandidate()
		w, err := s.Admit(t.Context(), c.Request(token, "rs1", netip.MustParseAddrPort("192.0.2.2:7420"), ""))
		must.NoError(t, err)
		must.NoError(t, c.Save(folders[1], token, w))
	})

	open := func(folder string) *member {
		s, err := cluster.OpenOn(folder, memory.New().Client())
		must.NoError(t, err)
		t.Cleanup(s.Close)
		return newMember(&part{folder: folder, host: daemon.Host{Log: slog.New(slog.DiscardHandler), Emit: func(daemon.Event) {}}}, s)
	}

	director, server = open(folders[0]), open(folders[1])
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		_ = director.serveOn(ctx, l)
		close(ended)
	}()
	t.Cleanup(func() {
		stop()
		<-ended
	})

	return director, server
}

func TestRenewal(t *testing.T) {
	for _, row := range []struct {
		name    string
		days    int
		renewed bool
	}{
		{"not due", 5, false},
		{"due", 11, true},
		{"expired", 60, true},
		{"after years", 1000, true},
	} {
		t.Run(row.name, func(t *testing.T) {
			director, server := oldPair(t, row.days)
			must.NoError(t, director.renew(t.Context()))
			before := server.session.Certificate().NotAfter
			must.NoError(t, server.renew(t.Context()))
			if renewed := server.session.Certificate().NotAfter.After(before); renewed != row.renewed {
				t.Errorf("renewed: %t, want %t", renewed, row.renewed)
			}
		})
	}
}

func TestRemovedMachineGetsOnlyTheRoster(t *testing.T) {
	director, server := oldPair(t, 150)
	_, err := director.session.ChangeRosterOffline(func(r *cluster.Roster) error {
		r.Remove(server.session.Self().ID)
		return nil
	})
	must.NoError(t, err)

	for _, path := range []string{"/v1/renew", "/v1/etcd-files", "/v1/leave"} {
		err := callDirector(t.Context(), server.session, path, control.None{}, new(any))
		if err == nil || !strings.Contains(err.Error(), "removed") {
			t.Errorf("%s: got %v, want a refusal", path, err)
		}
	}

	must.NoError(t, server.followRoster(t.Context()))
	server.session.Roster()
	if !errors.Is(server.session.Err(), cluster.ErrRemoved) {
		t.Errorf("the session has the error %v, want %v", server.session.Err(), cluster.ErrRemoved)
	}
}

func TestBackupsAreThinned(t *testing.T) {
	folder := t.TempDir()
	begin := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

	save := func(o Occasion, at time.Time, failure error) error {
		_, err := keepBackup(folder, o, at, func(io.Writer) error { return failure })
		return err
	}

	must.NoError(t, save(Hourly, begin, nil))
	for i := range 12 {
		must.NoError(t, save(BeforeChange, begin.Add(time.Duration(i+1)*time.Minute), nil))
	}

	if save(BeforeChange, begin.Add(time.Hour), io.ErrUnexpectedEOF) == nil {
		t.Error("a broken snapshot was saved")
	}

	got := Backups(folder)
	if len(got) != 11 || got[10].Occasion != Hourly || got[0].At != begin.Add(12*time.Minute) || got[9].At != begin.Add(3*time.Minute) {
		t.Errorf("got %v, want the ten newest for changes, and the hourly one", got)
	}
}

func TestSettings(t *testing.T) {
	for block, want := range map[string]string{
		"voters 5": "",
		"voters 4": "expected 3 or 5",
		"endpoints https://etcd.example:2379\netcd_ca_file /ca": "",
		"endpoints http://192.0.2.9:2379\netcd_ca_file /ca":     "expected HOST:PORT",
		"endpoints 192.0.2.9:2379":                              "expected etcd_ca_file",
		"etcd_ca_file /ca\netcd_cert_file /crt":                 "both",
	} {
		file := filepath.Join(t.TempDir(), "drover.conf")
		must.NoError(t, os.WriteFile(file, []byte("cluster {\n"+block+"\n}\n"), 0o600))
		_, err := daemon.Settings[Settings](Kind("", nil), file, syntax.Options{})
		if (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("%q: got %v, want %q", block, err, want)
		}
	}
}

type leaver func() error

func (l leaver) Leave(context.Context) error { return l() }

func TestFailedHandOverStopsTheLeave(t *testing.T) {
	var asked []string
	host := daemon.Host{
		Settings: func(name string) any { return map[string]any{"files": true, "offer": true}[name] }, // no mariadb block
		Part: func(name string) any {
			return leaver(func() error {
				asked = append(asked, name)
				return errors.New("no complete copy")
			})
		},
	}

	err := (&member{part: &part{host: host}}).handOverParts(t.Context())
	if err == nil || err.Error() != "files: no complete copy" || len(asked) != 1 {
		t.Errorf("got %v after asking %v, want the error of files alone", err, asked)
	}
}

func TestLoopbackCannotJoin(t *testing.T) {
	n := Newcomer{Folder: t.TempDir(), Address: netip.IPv6Loopback()} // it has no name, so it never gets as far as dialing
	_, err := n.Join(t.Context(), "192.0.2.1:7420", cluster.Token{}, "")
	if err == nil || !strings.Contains(err.Error(), "no other machine can reach") {
		t.Errorf("got %v, want a refusal of the address", err)
	}
}

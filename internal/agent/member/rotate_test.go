package member

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/cluster/secrets"
	"github.com/drover-lvs/drover/internal/cluster/store/etcd"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/net/remote"
	"github.com/drover-lvs/drover/test/must"
)

// A trial is a Rotator on the member a, whose requests reach a, b and c without sockets. a also stores the backups.
type trial struct {
	*Rotator
	cluster    *clustertest.Cluster
	members    map[string]*member
	fault      func(member string, r stepRequest) error
	director   *status.Snapshot // on a
	steps      []cluster.Step
	authorized string   // the path of authorized_keys
	calls      []string // of the SecretUser
}

func (r *trial) note(call string) error {
	r.calls = append(r.calls, call)
	return nil
}

func (r *trial) CheckSecret(context.Context, string) error  { return r.note("check") }
func (r *trial) AppliedSecret(string, secrets.Change) error { return r.note("apply") }

func (r *trial) VerifySecret(context.Context, string, secrets.Change) error {
	return r.note(fmt.Sprint(strings.Count(contentOf(r.authorized), "restrict ")))
}

func contentOf(path string) string {
	text, _ := os.ReadFile(path)
	return string(text)
}

func connectionOf(m *member) tls.ConnectionState {
	return tls.ConnectionState{PeerCertificates: []*x509.Certificate{m.session.Certificate()}}
}

func wantText(t *testing.T, got any, want string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(got), want) {
		t.Errorf("got %v, want %s", got, want)
	}
}

// newTrial takes the role of c. The others are directors.
func newTrial(t *testing.T, role cluster.Role) *trial {
	r := &trial{cluster: clustertest.New(t), members: map[string]*member{}, authorized: t.TempDir() + "/keys"}
	r.fault = func(string, stepRequest) error { return nil }

	for i, role := range []cluster.Role{cluster.Director, cluster.Director, role} {
		name := "abc"[i : i+1]
		s := r.cluster.Add(name, role)
		m := newMember(&part{folder: s.Folder(), host: daemon.Host{
			Emit:     func(daemon.Event) {},
			Settings: func(part string) any { return map[string]any{"backup": true, "mariadb": true}[part] },
			Part:     func(string) any { return r },
		}}, s)

		m.director = func(context.Context) (*status.Snapshot, error) {
			return []*status.Snapshot{r.director, nil, nil}[i], nil
		}
		m.authorize = func(s *remote.Succession, retire bool) error {
			_, err := changeKeys(r.authorized+strings.TrimPrefix(name, "a"), s, retire)
			return err
		}

		m.keys = t.TempDir()
		r.members[name] = m
		must.NoError(t, m.installSecrets(t.Context()))
	}

	r.Rotator = &Rotator{session: r.members["a"].session, Reached: func(_ string, step cluster.Step) { r.steps = append(r.steps, step) }}
	r.send = func(ctx context.Context, m cluster.Machine, request stepRequest) error {
		if err := r.fault(m.Name, request); err != nil {
			return err
		}
		if _, err := r.members[m.Name].answerStep(ctx, connectionOf(r.members["a"]), request); err != nil {
			return control.Refuse(http.StatusServiceUnavailable, err.Error())
		}

		return nil
	}

	return r
}

func (r *trial) failOnC(err error) {
	r.fault = func(name string, _ stepRequest) error { return map[string]error{"c": err}[name] }
}

func (r *trial) allVote() {
	r.cluster.Change(func(r *cluster.Roster) {
		r.Machines[1].Voter = true
		r.Machines[2].Voter = true
	})
}

func TestRotationResumesAtEachStep(t *testing.T) {
	for _, name := range []string{secrets.SyncKey, Authority} {
		synctest.Test(t, func(t *testing.T) {
			r := newTrial(t, cluster.Director)
			value := func(m string) string {
				return contentOf(map[string]string{secrets.SyncKey: r.members[m].keys + "/sync.key", Authority: r.members[m].folder + "/ca.pem"}[name])
			}
			old := value("c")

			must.NoError(t, r.Check(t.Context(), name))

			for step, at := range []pass{applying, verifying, applying} {
				tries := 0
				r.fault = func(member string, q stepRequest) error {
					if member != "c" || q.Pass != at || q.Rotation.Count != step+1 {
						return nil
					}
					tries++
					return io.EOF
				}

				err := r.Rotate(t.Context(), name)
				if !errors.Is(err, io.EOF) || (tries == 1) != (at == verifying) {
					t.Fatalf("%s, step %d: %v after %d tries", name, step, err, tries)
				}
			}

			r.failOnC(nil)
			must.NoError(t, r.Rotate(t.Context(), name))
			wantText(t, r.steps, "[accept use retire]")

			c := r.members["c"]
			if strings.Contains(value("c"), old) || value("c") != value("a") || c.session.RenewalDue() {
				t.Errorf("c has not replaced %s", name)
			}

			wantText(t, r.send(t.Context(), r.session.Self(), stepRequest{Pass: applying, Names: []string{name}}), "another command")
		})
	}
}

func TestRotationRepeatsAfterRemoval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newTrial(t, cluster.Director)
		r.failOnC(io.EOF)
		wantText(t, r.Rotate(t.Context(), secrets.SyncKey), "EOF")
		r.cluster.Remove(r.members["b"].session)
		r.Without = []string{"C"}
		must.NoError(t, r.Rotate(t.Context(), secrets.SyncKey))
		wantText(t, r.steps, "[accept use retire accept use retire]")
	})
}

func TestRotationRefuses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newTrial(t, cluster.Server)
		r.allVote()

		a := r.members["a"].keys + "/sync.key"
		b := r.members["b"].keys + "/sync.key"
		uses := func(file string, peers int) *status.Snapshot {
			return &status.Snapshot{KeyFiles: []string{file}, Sync: &status.SyncStatus{Peers: make([]status.SyncPeer, peers)}}
		}
		for _, row := range []struct {
			name, without string
			fault         error
			director      *status.Snapshot
			want          string
		}{
			{Authority, "d", nil, nil, "no member is named"},
			{Authority, "c", nil, nil, "c is up"},
			{Authority, "", io.EOF, nil, "--without c"},
			{Authority, "c", io.EOF, nil, "c is a voter"},
			{Authority, "c", control.Refuse(http.StatusNotFound, ""), nil, "c runs Drover 0.3.0"},
			{Authority, "", nil, &status.Snapshot{}, "director still runs"},
			{secrets.DatabaseSecret, "", nil, nil, "without the role"},
			{secrets.SyncKey, "c", io.EOF, nil, "<nil>"},
			{secrets.SyncKey, "", nil, uses(b, 1), "reads a copy"},
			{secrets.SyncKey, "", nil, uses(a, 2), "--force"},
			{secrets.SyncKey, "", nil, uses(a, 1), "<nil>"},
		} {
			r.Without = strings.Fields(row.without)
			r.director = row.director
			r.failOnC(row.fault)
			wantText(t, r.Check(t.Context(), row.name), row.want)
		}

		r.Force = true
		r.director = uses(a, 2)
		must.NoError(t, r.Check(t.Context(), secrets.SyncKey))
		wantText(t, r.Rotate(t.Context(), secrets.SyncKey), "has not read")
		wantText(t, r.Rotate(t.Context(), Authority), "etcd has not come back")
		must.NoError(t, os.WriteFile(b, []byte("the user's own key"), 0o600))
		wantText(t, r.Check(t.Context(), secrets.SyncKey), "differs")

		_, err := r.members["a"].answerStep(t.Context(), connectionOf(r.members["c"]), stepRequest{})
		wantText(t, err, cluster.ErrNotDirector.Error())
	})
}

func TestStoreFollowsRotation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newTrial(t, cluster.Database)
		_, err := secrets.Set(t.Context(), r.session, secrets.BackupKey, remote.NewKeyText())
		must.NoError(t, errors.Join(err, r.Check(t.Context(), secrets.BackupKey)))

		line := func() string {
			key, err := remote.ReadKey(r.members["c"].keys + "/backup.ssh")
			must.NoError(t, err)
			return "restrict " + key.Public().String() + "\n"
		}

		must.NoError(t, os.WriteFile(r.authorized, []byte(line()), 0o644))
		must.NoError(t, r.Rotate(t.Context(), secrets.BackupKey))
		wantText(t, r.calls, "[check apply 2 apply 2 apply 1]")
		wantText(t, contentOf(r.authorized), line())
	})

	proc := t.TempDir()
	for pid, text := range map[string]string{"1": "sshd\nUid:\t90", "2": "sshd-session\nUid:\t9", "3": "tar\nUid:\t9", "self": "sshd\nUid:\t9"} {
		must.NoError(t, errors.Join(os.Mkdir(proc+"/"+pid, 0o700), os.WriteFile(proc+"/"+pid+"/status", []byte("Name:\t"+text+"\t"), 0o600)))
	}

	wantText(t, sshSessions(proc, "9"), "[2]")
}

func TestWhenEtcdRestarts(t *testing.T) {
	for _, row := range [][3]int{{3, 0, 1}, {2, 1, 0}, {4, 1, 1}, {3, 2, 0}} { // working, failed, whether one can be spared
		voters := append(slices.Repeat([]etcd.Health{{HasLeader: true}}, row[0]), make([]etcd.Health, row[1])...)
		if err := checkSpare(voters); (err == nil) != (row[2] == 1) {
			t.Errorf("%v: %v", row, err)
		}
	}

	r := newTrial(t, cluster.Server)
	a := r.members["a"]
	wantText(t, a.distrustsPeers(), "false")
	r.allVote()
	wantText(t, a.distrustsPeers() && r.sparesVoter(), "true")
	a.seat.authorities, _ = a.saveAuthorities()
	wantText(t, a.distrustsPeers(), "false")
}

func TestMemberComesBackToNewCA(t *testing.T) {
	director, server := oldPair(t, 1)
	s := director.session
	ctx := t.Context()
	must.NoError(t, s.Repair(ctx))

	for range 4 {
		must.NoError(t, s.AdvanceAuthority(ctx, s.Roster().Authorities.Rotation))
	}

	must.NoError(t, errors.Join(director.renew(ctx), server.keepCertificates(ctx)))
	config, err := s.ServerTLS()
	must.NoError(t, err)
	must.NoError(t, config.VerifyConnection(connectionOf(server)))

	var sealed []byte
	must.NoError(t, callMember(ctx, server.session, s.Self(), "/v1/authority", control.None{}, &sealed))
	_, err = director.sendAuthority(ctx, tls.ConnectionState{}, control.None{})
	wantText(t, len(sealed) > 0 && errors.Is(err, cluster.ErrStranger), "true")
}

func TestUnfinishedRotationIsReported(t *testing.T) {
	for name, want := range map[string]string{secrets.SyncKey: "sync.key may still work: run drover cluster rotate again", Authority: "rotate-ca again"} {
		synctest.Test(t, func(t *testing.T) {
			r := newTrial(t, cluster.Director)
			watch := watchRotations(r.session)
			r.failOnC(io.EOF)
			wantText(t, r.Rotate(t.Context(), name), "EOF")
			must.NoError(t, watch(t.Context()))
			time.Sleep(stalledAfter)
			wantText(t, watch(t.Context()), want)
			r.failOnC(nil)
			must.NoError(t, errors.Join(r.Rotate(t.Context(), name), watch(t.Context())))
		})
	}
}

package proxy

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/audit"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/proxy/upstream"
	"github.com/drover-lvs/drover/test/must"
)

func TestOverrides(t *testing.T) {
	a := addressOf(backend(t, "a"))
	b := addressOf(backend(t, "b"))
	agent := freePort(t)
	f := start(t, site(freePort(t), a, b)+"proxy {\nagent_check "+agent+"\n}\n")

	state := func(server string) string {
		c := must.Get(dial(agent))
		defer c.Close()

		fmt.Fprintln(c, "web", server)
		return strings.TrimSpace(string(must.Get(io.ReadAll(c))))
	}

	set := func(r OverrideRequest) {
		r.RealServer = a
		must.Get(f.api.Override(t.Context(), r))
	}

	expect(t, "at first", state(a), "ready up 100%")
	expect(t, "another server", state("192.0.2.1:80"), "down #unknown server")
	set(OverrideRequest{Weight: new(int32(3))})
	expect(t, "with weight 3", state(a), "ready up 300%")
	set(OverrideRequest{Disabled: new(true)})
	expect(t, "the audit", must.Get(audit.In(f.folder).Done.Read()).Entries[1].What, "set "+a+" to disabled, weight 3")

	f.stop()
	f.run()
	expect(t, "after a restart", state(a)+" "+once(f.address, plainGet)+once(f.address, plainGet), "drain up bb")
	set(OverrideRequest{Weight: new(int32)})
	expect(t, "drained", state(a), "maint")

	f.stop()
	path := filepath.Join(f.folder, stateFile)
	must.NoError(t, os.WriteFile(path, []byte(`{"version":2}`), 0o600))
	f.run()
	expect(t, "a file of a later version", f.codes(), "warning proxy_state_lost")
	set(OverrideRequest{Clear: true})
	expect(t, "it is kept", f.codes()+string(must.Get(os.ReadFile(path+".unread"))), `ok{"version":2}`)
}

func TestStoredOverridesOfVersion1(t *testing.T) {
	o := must.Get(readOverrides("testdata/overrides-1.json"))[status.ServerID{VirtualServer: "web", RealServer: "192.0.2.11:80"}]
	expect(t, "the override", fmt.Sprintf("%s|%s|%s|%d", o.Text(), o.By, o.Reason, o.At.Year()), "disabled, weight 5|root|new kernel|2026")
}

func TestVerdictOfPools(t *testing.T) {
	now := time.Now()
	up := upstream.ServerStatus{ServerStatus: status.ServerStatus{Alive: true}, Share: 1, Requests: 1}
	var down upstream.ServerStatus
	silent, full, disabled := up, up, down
	silent.Unanswered = silentAfter
	full.Checks = []status.CheckStatus{{Up: true, At: now, LastFull: now}}
	disabled.Override = &status.Override{Disabled: true}

	servers := func(s ...upstream.ServerStatus) []upstream.ServerStatus { return s }
	serves := &status.SorryStatus{Serves: true}
	for _, row := range []struct {
		pool upstream.PoolStatus
		want string
	}{
		{upstream.PoolStatus{Quorum: true, Servers: servers(up)}, "ok"},
		{upstream.PoolStatus{Quorum: true, Servers: servers(up, disabled)}, "notice override"},
		{upstream.PoolStatus{Quorum: true, Servers: servers(full)}, "warning server_full"},
		{upstream.PoolStatus{Servers: servers(up, down)}, "warning server_down quorum_lost"},
		{upstream.PoolStatus{Servers: servers(disabled)}, "critical pool_down override"},
		{upstream.PoolStatus{Quorum: true, Servers: servers(silent)}, "critical pool_down server_silent"},
		{upstream.PoolStatus{Servers: servers(down), Sorry: serves}, "critical sorry_serves server_down"},
		{upstream.PoolStatus{Servers: servers(up), Sorry: serves, SorryRefuses: true}, "critical pool_down"},
		{upstream.PoolStatus{Quorum: true, Servers: servers(up), LastFull: now}, "critical pool_full"},
		{upstream.PoolStatus{}, "critical pool_down"},
	} {
		s := &Status{At: now, Pools: []upstream.PoolStatus{row.pool}}
		judge(s, &facts{})

		got := string(s.Verdict.Level)
		for _, p := range s.Verdict.Problems {
			got += " " + strings.TrimPrefix(string(p.Code), "proxy_")
		}

		expect(t, "verdict", got, row.want)
	}

	s := &Status{At: now, Unresolved: []upstream.NameStatus{{Name: "app.example", Error: "no such host"}}}
	judge(s, &facts{})
	expect(t, "a name", strings.HasPrefix(s.Verdict.Sentence, "The proxy can't resolve app.example: no such host"), true)
}

func TestRunFolders(t *testing.T) {
	session := t.TempDir()
	uid := os.Geteuid()
	for _, row := range []struct {
		uid             int
		variable, value string
		want            string
	}{
		{0, "", "", "/run/drover/proxy"},
		{0, "DROVER_RUN", "/x", "/x/proxy"},
		{999, "RUNTIME_DIRECTORY", unitFolder, unitFolder},
		{uid + 54321, "XDG_RUNTIME_DIR", session, fmt.Sprint("/tmp/drover-proxy-", uid+54321)}, // another user's, as after su
	} {
		p := Places{UID: row.uid, Getenv: func(name string) string { return map[string]string{row.variable: row.value}[name] }}
		expect(t, row.variable, p.runFolders()[0], row.want)
	}

	a, b := NameFor("站点", "/a"), NameFor("站点", "/b")
	if a == b || CheckName(a) != nil || CheckName("../x") == nil {
		t.Errorf("the names are %q and %q", a, b)
	}
}

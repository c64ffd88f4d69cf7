package backup

import (
	"fmt"
	"os/exec"

	"github.com/drover-lvs/drover/internal/lab/sshd"
	"github.com/drover-lvs/drover/test/must"
)

// A remote is the sshd through which a site reaches its repository.
type remote struct {
	*sshd.Server
	site    *site
	options sshd.Options
}

func (s *site) bySSH() *remote {
	r := &remote{site: s, options: sshd.Options{Folder: s.path("sshd"), Listen: freePort(), Start: (*exec.Cmd).Start}}
	r.start()
	login, err := sshd.NewLogin(s.t.Context(), s.path("login"), r.Server)
	must.NoError(s.t, err)
	s.repository = fmt.Sprintf("ssh://root@%s%s {\nkey %s\nknown_hosts %s\n}",
		r.options.Listen, s.path("repo"), login.Key, login.KnownHosts)

	return r
}

func (r *remote) start() {
	var err error
	r.Server, err = sshd.Start(r.site.t.Context(), r.options)
	must.NoError(r.site.t, err)
	r.site.t.Cleanup(r.Server.Stop)
}

func (r *remote) port() string { return fmt.Sprint(r.options.Listen.Port()) }

// cut stops the packets to the server (dport) or from it (sport), in the tests' network namespace.
func (r *remote) cut(direction string) (mend func()) {
	table := "inet cut" + r.port()
	r.site.sh(fmt.Sprintf("nft 'add table %[1]s; add chain %[1]s in { type filter hook input priority 0; }; add rule %[1]s in tcp %s %s drop'",
		table, direction, r.port()))
	return func() { r.site.sh("nft delete table " + table) }
}

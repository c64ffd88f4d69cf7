package recipe

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/deploy/site"
)

func TestSSHDGuard(t *testing.T) {
	const files, backups = "write drover.conf", "accept backups by SFTP"
	guards := map[string]string{}
	for _, task := range newScene(site.WordPress, 3).tasks(t) {
		if task.Machine == "rs3" {
			guards[task.Title] = task.Guard
		}
	}

	for _, row := range []struct{ task, settings, want string }{
		{files, "permitrootlogin forced-commands-only\nauthenticationmethods any", ""},
		{files, "permitrootlogin no", "forced-commands-only"},
		{files, "allowusers admin", "Add root@192.0.2.11 root@192.0.2.12,"},
		{files, "allowusers admin\nallowusers root@192.0.2.1?", ""},
		{files, "allowusers root@192.0.2.0/24", ""},
		{files, "allowusers root@192.0.2.11", "AllowUsers"},
		{files, "allowgroups sudo", "Add the group root"},
		{files, "denyusers ro*", "DenyUsers"},
		{files, "denyusers root@203.0.113.0/24", ""},
		{files, "denygroups root", "DenyGroups"},
		{files, "pubkeyauthentication no", "PubkeyAuthentication"},
		{files, "authenticationmethods publickey,keyboard-interactive", "AuthenticationMethods"},
		{files, "authorizedkeysfile /etc/ssh/keys/%u", "AuthorizedKeysFile"},
		{backups, "permitrootlogin no\nallowgroups backups", ""},
		{backups, "allowusers root", "Add backups@192.0.2.11 backups@192.0.2.12 backups@192.0.2.13,"},
	} {
		fakes := "set -eu\nsshd() { echo " + quote(row.settings) + "; }\ngetent() { :; }\nls() { :; }\n"
		out, err := exec.Command("sh", "-c", fakes+guards[row.task]).CombinedOutput()
		if (err == nil) != (row.want == "") || !strings.Contains(string(out), row.want) {
			t.Errorf("%s with %q: got %v and %q, want %q", row.task, row.settings, err, out, row.want)
		}
	}
}

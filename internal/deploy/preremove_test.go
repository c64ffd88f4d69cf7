package deploy

import (
	"os/exec"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/need"
)

// removal runs the script $0 on a machine of its own, whose drover only records where it unloads the data path.
const removal = `mount -t tmpfs run /run
ip netns add lvs
mkdir -p /run/drover/bpf/1
[ ! -d /etc/drover ] || mount -t tmpfs etc /etc/drover
mount -t tmpfs sbin /usr/sbin
cat >/usr/sbin/drover <<'END'
#!/bin/sh
[ "$*" = "datapath unload" ] || exit 0
if [ /proc/self/ns/net -ef /run/netns/lvs ]; then echo lvs; else echo host; fi >>/run/unloaded
END
chmod +x /usr/sbin/drover
sh "$0" remove
cat /run/unloaded`

// TestRemovalUnloadsNamedNamespaces: with net_namespace, the data path is not where the package's script runs.
func TestRemovalUnloadsNamedNamespaces(t *testing.T) {
	t.Parallel()
	need.Root(t)

	cmd := exec.Command("unshare", "--mount", "--net", "sh", "-ec", removal, "../../deploy/scripts/preremove.sh")
	out, err := cmd.CombinedOutput()
	if diff := cmp.Diff("host\nlvs\n", string(out)); diff != "" || err != nil {
		t.Errorf("%v; unloaded in (-want +got):\n%s", err, diff)
	}
}

package recipe

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// fakeApt fails the first call of each command with $message.
const fakeApt = `#!/bin/sh
for word; do case $word in --audit) exec echo broken ;; --configure | update | install) verb=$word ;; esac; done
printf '%s ' "$verb" >>calls
[ -e "./$verb" ] || { : >"./$verb"; echo "$message" >&2; exit 100; }
`

func TestPackagesWaitForLocks(t *testing.T) {
	const patient = "--configure --configure update update install install <nil>"
	for message, want := range map[string]string{
		"E: Could not get lock /var/lib/apt/lists/lock. It is held by process 7 (apt-get)": patient,
		"dpkg: error: dpkg frontend lock was locked by another process with pid 7":         patient, // Debian 12
		"dpkg: error: dpkg frontend lock was locked by /usr/bin/apt process with pid 7":    patient, // Debian 13
		"E: No space left on device": "--configure E: No space left on device\nexit status 1",
	} {
		folder := t.TempDir()
		for name, text := range map[string]string{"apt-get": fakeApt, "dpkg": fakeApt, "sleep": "#!/bin/sh\n"} {
			if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o755); err != nil {
				t.Fatal(err)
			}
		}

		cmd := exec.Command("sh", "-euc", installMissing)
		cmd.Dir = folder
		cmd.Env = []string{"PATH=" + folder + ":/usr/bin:/bin", "missing=curl", "message=" + message}

		out, err := cmd.CombinedOutput()
		calls, _ := os.ReadFile(filepath.Join(folder, "calls"))
		if got := strings.TrimSpace(fmt.Sprintf("%s%s%v", calls, out, err)); got != want {
			t.Errorf("%s: got %q, want %q", message, got, want)
		}
	}
}

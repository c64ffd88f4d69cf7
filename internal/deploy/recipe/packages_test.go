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

		cmd := exec.Command("sh", "-euc", installMissing(), "sh", "curl")
		cmd.Dir = folder
		cmd.Env = []string{"PATH=" + folder + ":/usr/bin:/bin", "message=" + message}

		out, err := cmd.CombinedOutput()
		calls, _ := os.ReadFile(filepath.Join(folder, "calls"))
		if got := strings.TrimSpace(fmt.Sprintf("%s%s%v", calls, out, err)); got != want {
			t.Errorf("%s: got %q, want %q", message, got, want)
		}
	}
}

func TestOnlyMissingPackagesAreInstalled(t *testing.T) {
	const fakes = `dpkg-query() { printf '%s\n' 'installed a httpd, mta' 'config-files b '; }`

	for packages, want := range map[string]string{"a httpd mta": "", "b a c": "b c\n"} {
		task := aptTask("install", `echo "$@"`, strings.Fields(packages))

		script := strings.ReplaceAll(fakes+"\n"+task.Script+"\n"+task.Done, "dpkg-query", "dpkg_query")
		out, err := exec.Command("sh", "-euc", script).Output()
		if strings.TrimLeft(string(out), "\n") != want || (err == nil) != (want == "") {
			t.Errorf("%s: got %q and %v, want %q", packages, out, err, want)
		}
	}
}

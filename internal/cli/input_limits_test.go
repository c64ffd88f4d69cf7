//go:build !race

package cli

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/config/configfile"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// An oversized input is a command, and the text of the file F. The standard input never ends.
type oversized struct {
	name, command string
	text          func() string
	want          string
}

func times(n int, text string) func() string { return func() string { return strings.Repeat(text, n) } }

var oversizedInputs = []oversized{
	{"endless file", "config check /dev/zero", times(0, ""), "at most 32 MiB"},
	{"endless file to format", "config format /dev/zero", times(0, ""), "at most 32 MiB"},
	{"endless draft", "config apply /dev/zero", times(0, ""), "at most 8 MiB"},
	{"endless drover.conf", "agent check -f /dev/zero", times(0, ""), "at most 32 MiB"},
	{"endless rules", "restore", times(0, ""), "at most 32 MiB"},
	{"endless list", "acl add --file -", times(0, ""), "at most 32 MiB"},
	{"endless ipvsadm rules", "ipvsadm -R", times(0, ""), "at most 32 MiB"},
	{"endless keys", "files trust", times(0, ""), "at most 4 MiB"},
	{"endless certificate", "config check F", times(1, "SSL {\nca /dev/zero\n}\n"+strings.Replace(goodConfig, "TCP_CHECK {", "SSL_GET {\nurl { path / }", 1)), "at most 16 MiB"},
	{"many rules", "restore F", times(30<<20, "\n"), "at most 1000000 lines"},
	{"long rule", "restore F", times(30<<20, "a"), "at most 64 KiB"},
	{"long word in a rule", "acl add --file F", times(60_000, "\x01"), "expected allow or deny"},
	{"long line", "config check F", times(30<<20, "a"), "1 MiB in a line"},
	{"long keywords", "config check F", times(30, strings.Repeat("a", 1e6)+"\n"), "unknown keyword"},
	{"long keywords in drover.conf", "agent check -f F", times(30, strings.Repeat("a", 1e6)+"\n"), "unknown block"},
	{"many words", "config check F", times(30, strings.Repeat("a ", 5e5)+"\n"), "2000000 words"},
	{"many statements", "config check F", times(1e6, "a b c\n"), "600000 statements"},
	{"many empty lines", "config check F", times(30<<20, "\n"), "2000000 lines"},
	{"a log", "config check F", times(150_000, "Dec 25 18:00:00 web1 sshd: session opened\n"), "more than 100000 errors"},
	{"a short log", "config check F", times(5_000, "Dec 25 18:00:00 web1 sshd: session opened\n"), "4500 more findings"},
	{"a log as drover.conf", "agent check -f F", times(590_000, "Dec 25 web1\n"), "100000 statements"},
	{"a log in a block of drover.conf", "agent check -f F", times(1, "backup {\n~SEQ(N,99000) Dec 25\n}\n"), "more findings"},
	{"closing braces", "config check F", times(30, strings.Repeat("}", 1e6)+"\n"), "more than 100000 errors"},
	{"open blocks", "config check F", times(1e6, "a{\n"), "more than 64 blocks"},
	{"open blocks to format", "config format F", times(1e6, "a{\n"), "at most 32 MiB"},
	{"open blocks in a draft", "draft F", times(2e6, "a{\n"), "more than 64 blocks"},
	{"a log as a draft", "draft F", times(20_000, "Dec 25\n"), "more findings"},
	{"placeholders in a draft", "draft F", times(8e5, "***1.1***"), "200000 placeholders"},
	{"open variables", "config check F", times(3, strings.Repeat("${", 5e5)+"\n"), "unknown keyword"},
	{"many conditions", "config check F", times(3, strings.Repeat("@^a ", 2e5)+"b\n"), "unknown keyword"},
	{"sequences in sequences", "config check F", times(1, "~SEQ(A,1000000) ~SEQ(B,1000000) @nobody x\n"), "2000000 lines"},
	{"a sequence of statements", "config check F", times(1, "~SEQ(A,1000000) a${A} b c\n"), "600000 statements"},
	{"a sequence of warnings", "config check F", times(1, "~SEQ(A,1000000) ~SEQ(B,1000000) ~SEQ(\n"), "2000000 lines"},
	{"a sequence of variables", "config check F", times(1, "~SEQ(A,1000000) $V${A}=x\n"), "100000 variables"},
	{"a sequence of long lines", "config check F", times(1, "~SEQ(A,1000) a ${A}"+strings.Repeat("b", 9e5)+"\n"), "64 MiB after expansion"},
	{"a list in itself", "config check F", times(1, "$A=~LST(x"+strings.Repeat(",1", 4e5)+") ${A}\n${A}\n"), "too large"},
	{"braces in an include", "config check F", times(1, "include "+strings.Repeat("{a,b}", 40)+"\n"), "1024 names"},
	{"many includes", "config check F", times(1, "~SEQ(A,1000000) include ${A}.conf\n"), "50000 included files"},
	{"includes in includes", "config check F", times(1, "include 0\n"), "too large"},
}

// TestSlowOversizedInput reads each input in a process of its own, whose memory is capped.
func TestSlowOversizedInput(t *testing.T) {
	tier.Slow(t)

	if command := os.Getenv("DROVER_TEST_CAPPED"); command != "" {
		runCapped(t, strings.Fields(command))
	}

	program, err := os.Executable()
	must.NoError(t, err)
	folder := t.TempDir()
	write := func(name, text string) {
		must.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600))
	}
	write("k.conf", goodConfig)
	write("40", "")

	for i := range 40 {
		write(strconv.Itoa(i), strings.Repeat(fmt.Sprintf("include %d\n", i+1), 2))
	}

	for _, row := range oversizedInputs {
		t.Run(row.name, func(t *testing.T) {
			write("F", row.text())
			cmd := exec.CommandContext(t.Context(), program, "-test.run=^TestSlowOversizedInput$", "-test.timeout=1m")
			cmd.Dir = folder
			cmd.Env = append(os.Environ(), "DROVER_TEST_CAPPED="+row.command, "DROVER_RUN="+folder)

			output, err := cmd.CombinedOutput()
			peak := regexp.MustCompile(`(?s)VmHWM:\s*(\d+) kB.*RssFile:\s*(\d+) kB`).FindSubmatch(output)
			if err == nil || peak == nil || !strings.Contains(string(output), row.want) {
				t.Fatalf("want a refusal with %q, got %v:\n%.500s", row.want, err, output)
			}

			kB, _ := strconv.Atoi(string(peak[1])) // digits only
			code, _ := strconv.Atoi(string(peak[2]))
			kB -= code // the pages of the test program itself
			t.Logf("%d MB, %d bytes of output, %v of CPU",
				kB/1000, len(output), cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime())
			if kB > 200_000 || len(output) > 100_000 {
				t.Error("want at most 200 MB and 100,000 bytes")
			}
		})
	}
}

// runCapped runs a command in this process, prints its peak memory, and exits. The command "draft" does what POST
// /v1/config/check does.
func runCapped(t *testing.T, args []string) {
	must.NoError(t, syscall.Setrlimit(syscall.RLIMIT_DATA, &syscall.Rlimit{Cur: 1 << 30, Max: 1 << 30}))
	env := ui.SystemEnv()
	status := 1
	env.Stdin = endless(strings.Repeat("\n", 4096))
	if args[0] == "draft" {
		text, err := os.ReadFile(args[1])
		must.NoError(t, err)

		editor := &configfile.Editor{Loader: &configfile.Loader{File: "k.conf"}, Folder: "history", Record: func(control.Change) {}}
		if c, err := editor.Check(string(text), control.Administrator); err != nil {
			fmt.Println(err)
		} else {
			fmt.Println(api.Findings(c.Findings), c.Refusal)
		}
	} else {
		status = Run(env, append([]string{"drover"}, args...))
	}

	state, err := os.ReadFile("/proc/self/status")
	must.NoError(t, err)
	fmt.Printf("%s", state)
	os.Exit(status)
}

// endless is a reader that repeats its text forever.
type endless string

func (e endless) Read(p []byte) (int, error) { return copy(p, e), nil }

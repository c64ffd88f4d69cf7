package company

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

// consoleUser is a UID that no host user has.
const consoleUser = 65530

// A Console is a drover console without privileges.
type Console struct {
	Port    int
	State   string // its folder
	Stop    func()
	company *Company
	name    string
}

// Settings returns a logins.conf for these servers. Each of the lines replaces the one with its keyword, or is added to
// the ldap block.
func (c *Company) Settings(servers []string, lines ...string) string {
	text := "ldap {\n"
	for _, server := range servers {
		text += "server " + server + "\n"
	}

	text += fmt.Sprintf(`ca_file %s
bind_dn "cn=search,%[2]s"
password_file %[3]s
user_base "ou=people,%[2]s"
user_filter "(!(employeeType=former))"
group read "cn=viewers,%[2]s"
group administer "cn=admins,%[2]s"
group operate "cn=ops\, night (1),%[2]s"
timeout 30
recheck 1
grace 15min
}
kerberos {
realm %[4]s
keytab %[5]s
}
`, c.File("ldap.pem"), Suffix, c.File("search.password"), Realm, c.File("console.keytab"))

	for _, line := range lines {
		keyword, _, _ := strings.Cut(line, " ")
		if before, rest, ok := strings.Cut(text, "\n"+keyword+" "); ok {
			_, after, _ := strings.Cut(rest, "\n")
			text = before + "\n" + line + "\n" + after
		} else {
			text = strings.Replace(text, "\n", "\n"+line+"\n", 1)
		}
	}

	return text
}

// NewConsole starts a console with this logins.conf. Its director's socket is the company's file director.sock.
func (c *Company) NewConsole(t *testing.T, settings string) *Console {
	t.Helper()

	k := &Console{Port: c.port(), company: c}
	k.name = fmt.Sprint("console", k.Port)
	k.State = c.File(k.name)
	must.NoError(t, os.Mkdir(k.State, 0o700))
	must.NoError(t, os.Chown(k.State, consoleUser, consoleUser))
	k.Configure(t, settings)
	k.Start(t)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the console's log:\n%s", k.Log())
		}
	})

	return k
}

// Configure replaces the console's logins.conf, and returns its path.
func (k *Console) Configure(t *testing.T, settings string) string {
	t.Helper()
	return k.company.Write(t, k.name+".conf", settings)
}

// Start starts a console that was stopped.
func (k *Console) Start(t *testing.T) {
	t.Helper()

	c := k.company
	program, err := os.Open(c.program) // it may be in a folder that the console's user can't enter
	must.NoError(t, err)
	defer program.Close()

	k.Stop = c.start(t, &exec.Cmd{
		Path:       "/proc/self/fd/3",
		ExtraFiles: []*os.File{program},
		Args: []string{
			"drover", "console", "-l", "--host-name", "lvs1", "--state", k.State, "--listen", k.Address(), "--socket", c.File("director.sock"),
			"--logins", k.State + ".conf", "--cert", k.State + ".crt", "--key", k.State + ".key",
		},
		Env:         []string{"DROVER_RUN=" + k.State},
		SysProcAttr: &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: consoleUser, Gid: consoleUser}},
	}, k.name+".log", k.Address())

	c.Run(t, "", "curl", "-ksS", "--noproxy", "*", "https://"+k.Address()+"/console/state") // it listens before it opens its state
}

// Address returns where the console listens.
func (k *Console) Address() string { return fmt.Sprint("127.0.0.1:", k.Port) }

// Shell runs a subcommand of drover console, and returns its output and whether it succeeded.
func (k *Console) Shell(args ...string) (string, bool) {
	out, err := exec.Command(k.company.program, append(append([]string{"console"}, args...), "--state", k.State)...).CombinedOutput()
	return string(out), err == nil
}

// Log returns what the console has logged.
func (k *Console) Log() string {
	text, _ := os.ReadFile(k.State + ".log")
	return string(text)
}

package cluster

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// Try runs a bash script on the machine, and returns all that it printed.
func (m *Machine) Try(script string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()

	var out bytes.Buffer
	cmd := exec.CommandContext(ctx, "bash", "-ec", script)
	cmd.Stdout = &out
	cmd.Stderr = &out
	cmd.WaitDelay = 10 * time.Second

	err := m.Start(cmd)
	if err == nil {
		err = cmd.Wait()
	}
	if err != nil {
		err = fmt.Errorf("on %s: %s: %w\n%s", m.Name, script, err, &out)
	}

	return out.String(), err
}

// Token returns a new token from this director. flags are more flags for the command.
func (m *Machine) Token(roles string, flags ...string) string {
	m.site.t.Helper()
	var made struct{ Token string }
	m.site.Must(json.Unmarshal([]byte(m.Run("drover cluster token --json --role "+roles+" "+strings.Join(flags, " "))), &made))
	return made.Token
}

// JoinCommand returns the command that joins this machine with a token.
func (m *Machine) JoinCommand(director *Machine, token string) string {
	return fmt.Sprintf("drover cluster join %s %s --name %s", director.Addr, token, m.Name)
}

// Join joins the director's cluster.
func (m *Machine) Join(director *Machine, roles string) {
	m.site.t.Helper()
	m.Run(m.JoinCommand(director, director.Token(roles)))
}

// Status returns the cluster as this machine sees it.
func (m *Machine) Status() (s status.Cluster) {
	m.site.t.Helper()
	m.site.Must(json.Unmarshal([]byte(m.Run("drover cluster status --json")), &s))
	return s
}

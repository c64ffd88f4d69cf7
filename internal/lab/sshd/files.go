package sshd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

const serverConfig = `ListenAddress %s
HostKey %q
AuthorizedKeysFile %q
SetEnv %s
PidFile none
PermitRootLogin prohibit-password
AuthenticationMethods publickey
PermitUserRC no
StrictModes no
UsePAM no
MaxStartups 100
Subsystem sftp internal-sftp %s
`

const clientConfig = `IdentityFile %q
UserKnownHostsFile %q
GlobalKnownHostsFile none
IdentitiesOnly yes
IdentityAgent none
StrictHostKeyChecking yes
UpdateHostKeys no
BatchMode yes
`

// prepare writes the server's files, and returns the path of its configuration.
func (s *Server) prepare(ctx context.Context, o Options) (string, error) {
	if err := errors.Join(os.MkdirAll(o.Folder, 0o700), os.MkdirAll(jail, 0o755)); err != nil {
		return "", err
	}

	private := strings.TrimSuffix(s.HostKey, ".pub")
	public, err := Key(ctx, private)
	if err != nil {
		return "", err
	}

	host := o.Listen.Addr().String()
	if o.Listen.Port() != 22 {
		host = fmt.Sprintf("[%s]:%d", host, o.Listen.Port())
	}

	s.KnownHost = host + " " + public + "\n"

	env := fmt.Sprintf("%q", "HOME="+o.Folder) // or the shell would read root's start-up files
	for _, variable := range o.Env {
		env += fmt.Sprintf(" %q", variable)
	}

	for _, name := range []string{"DROVER_RUN", "TMPDIR"} {
		if value := os.Getenv(name); value != "" {
			env += fmt.Sprintf(" %q", name+"="+value)
		}
	}

	config := filepath.Join(o.Folder, "sshd_config")
	text := fmt.Appendf(nil, serverConfig, o.Listen, private, s.AuthorizedKeys, env, o.SFTP)
	return config, errors.Join(os.WriteFile(config, text, 0o600), os.WriteFile(s.Log, nil, 0o600), appendTo(s.AuthorizedKeys, ""))
}

// Key makes a private key at path, unless there is one, and returns the public key.
func Key(ctx context.Context, path string) (string, error) {
	if _, err := os.Stat(path); err != nil {
		out, err := exec.CommandContext(ctx, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "lab", "-f", path).CombinedOutput()
		if err != nil {
			return "", fmt.Errorf("run ssh-keygen: %w: %s", err, out)
		}
	}

	public, err := os.ReadFile(path + ".pub")
	return strings.TrimSpace(string(public)), err
}

// A Login is an administrator's access to some servers. Its fields are paths.
type Login struct {
	Config     string // for ssh -F
	Key        string
	KnownHosts string
}

// NewLogin makes a key in folder, and lets it log in to the servers as root.
func NewLogin(ctx context.Context, folder string, servers ...*Server) (Login, error) {
	l := Login{filepath.Join(folder, "ssh_config"), filepath.Join(folder, "id_ed25519"), filepath.Join(folder, "known_hosts")}
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return l, err
	}

	public, err := Key(ctx, l.Key)
	if err != nil {
		return l, err
	}

	for _, s := range servers {
		if err := errors.Join(s.Authorize(public), appendTo(l.KnownHosts, s.KnownHost)); err != nil {
			return l, err
		}
	}

	return l, os.WriteFile(l.Config, fmt.Appendf(nil, clientConfig, l.Key, l.KnownHosts), 0o600)
}

func appendTo(path, text string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Close())
}

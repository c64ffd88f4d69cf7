package filesync

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/net/control"
)

// A Setup exchanges the public keys (Card) of all servers. It reaches the other servers with the operator's own SSH
// login, which also vouches for their host keys.
type Setup struct {
	Agent  *control.Client // of this server
	SSH    string          // a shell command, such as "ssh -l admin"
	Drover string          // how to run drover on the others, such as "sudo drover"
}

// SetUp is one server's result of the exchange of SSH keys: its own keys, and what it did with the other servers'
// keys.
type SetUp struct {
	Card
	Trusted []Trusted `json:"trusted,omitempty"`
	Error   string    `json:"error,omitempty"`
}

// Run fetches each server's public SSH keys (Card), and installs them on each reachable server, so
// that the servers can log in to each other. It returns one result for each server.
func (s Setup) Run(ctx context.Context, status Status) []SetUp {
	all := make([]SetUp, len(status.Servers))
	run := func(i int, command string, body, result any) {
		var err error
		if server := status.Servers[i]; server.Name == status.Name {
			err = s.Agent.Do(ctx, "POST", "/v1/files/"+command, body, result)
		} else {
			err = s.remotely(ctx, server, command, body, result)
		}
		if err != nil {
			all[i].Error = err.Error()
		}
	}

	var cards []Card
	for i, server := range status.Servers {
		run(i, "key", nil, &all[i].Card)
		if all[i].Error == "" && all[i].Server != server.Name {
			all[i].Error = fmt.Sprintf("the agent at %s calls itself %q: compare the two drover.conf",
				server.Address, all[i].Server)
		}

		all[i].Server = server.Name
		if all[i].Error == "" {
			cards = append(cards, all[i].Card)
		}
	}

	for i := range all {
		if all[i].Error == "" {
			run(i, "trust", cards, &all[i].Trusted)
		}
	}

	return all
}

func (s Setup) remotely(ctx context.Context, server Server, command string, body, result any) error {
	var stdin, stderr bytes.Buffer
	cards, _ := body.([]Card)
	for _, card := range cards {
		if err := json.NewEncoder(&stdin).Encode(card); err != nil {
			return err
		}
	}

	// ssh takes the first value of an option, so the operator's -l or -p wins over ours.
	a := server.Address
	cmd := exec.CommandContext(ctx, "sh", "-c", s.SSH+` "$@"`, "sh", "-o", "ConnectTimeout=10", "-l", a.User, "-p", strconv.Itoa(int(a.Port)),
		a.Host, s.Drover+" files "+command+" --json")
	cmd.Stdin = &stdin
	cmd.Stderr = &stderr

	out, err := cmd.Output()
	if err != nil {
		return fmt.Errorf("run drover files %s over ssh: %w: %s",
			command, err, strings.Join(strings.Fields(stderr.String()), " "))
	}
	if json.Unmarshal(trailingJSON(out), result) != nil {
		return fmt.Errorf("expected JSON from drover files %s, got %.40q: check --drover, and what the login shell prints", command, out)
	}

	return nil
}

package local

import (
	"context"
	"errors"
	"path/filepath"
	"strconv"

	"github.com/drover-lvs/drover/internal/agent/report"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/sys/namespace"
)

// ErrNoAgent is the error of Agent's client if no agent is running.
var ErrNoAgent = errors.New("no agent is running in this network namespace: start one with drover agent")

// AgentStateFolder is the StateDirectory of drover-agent.service.
const AgentStateFolder = "/var/lib/drover-agent"

// AgentSocket returns the path of the agent's socket in this network namespace.
func AgentSocket() (string, error) {
	cookie, err := namespace.Cookie()
	if err != nil {
		return "", err
	}
	return filepath.Join(pins.RunFolder(), "agent_"+strconv.FormatUint(cookie, 10)+".sock"), nil
}

// Agent returns a client of the agent in this network namespace.
func Agent() (*control.Client, error) {
	socket, err := AgentSocket()
	if err != nil {
		return nil, err
	}
	return control.NewClient(socket, ErrNoAgent), nil
}

// CallDrain makes the agent drain this server (POST), or end the drain (DELETE).
func CallDrain(ctx context.Context, method string) (report.DrainStatus, error) {
	client, err := Agent()
	if err != nil {
		return report.DrainStatus{}, err
	}

	var s report.DrainStatus
	err = client.Call(ctx, method+" /v1/drain", control.None{}, &s)
	return s, err
}

package member

import (
	"context"
	"errors"
	"fmt"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/census"
	"github.com/drover-lvs/drover/internal/net/control"
)

// checkReplace fails if a join would replace a machine that runs. It asks both the machine and
// etcd, because a voter can hide a presence, and a flood can silence a port.
func (m *member) checkReplace(ctx context.Context, request cluster.JoinRequest) error {
	if request.Replace == "" {
		return nil
	}

	if err := m.session.CheckToken(request); err != nil { // a stranger causes no requests
		return err
	}

	if _, err := m.session.Read(ctx, "roster"); err != nil {
		return err
	}

	old, found := m.session.Roster().Find(request.Replace)
	if !found { // Admit refuses that, unless the request is a repeat
		return nil
	}

	running := fmt.Errorf("%s is running: stop it, or run drover cluster remove --force %s on a director",
		old.Name, old.ID)
	if m.answers(ctx, old) {
		return fmt.Errorf("%w: %w", cluster.ErrRefused, running)
	}

	state, err := m.session.Store().List(ctx, census.Prefix)
	if _, present := census.Present(m.session, state)[old.ID]; present {
		return running // the candidate tries again, for longer than a dead machine's presence lasts
	}

	return err
}

// answers reports whether a member proves its identity at its address. A refusal is such a proof too.
func (m *member) answers(ctx context.Context, other cluster.Machine) bool {
	ctx, cancel := context.WithTimeout(ctx, rosterTimeout)
	defer cancel()

	err := callMember(ctx, m.session, other, "/v1/roster", hashOf(m.session.SignedRoster()), new([]byte))
	_, refused := errors.AsType[*control.Error](err)
	return err == nil || refused
}

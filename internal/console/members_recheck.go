package console

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/console/directory"
	"github.com/drover-lvs/drover/internal/net/control"
)

// asDirectory is who the audit trail names for changes that come from the directory.
var asDirectory = control.Caller{Name: "(directory)", Role: control.Administrator}

// followDirectory probes the directory and looks its users up again, until ctx ends. It has a goroutine of its own,
// because a server may be frozen.
func (c *Console) followDirectory(ctx context.Context) {
	for tick := time.Tick(time.Second); ; {
		if c.directory.Due() {
			c.directory.Probe(ctx)
			c.recheckMembers(ctx)
		}

		select {
		case <-ctx.Done():
			return
		case <-tick:
		}
	}
}

// recheckMembers updates the role of each member, and of each creator of a token. Sessions follow by themselves.
func (c *Console) recheckMembers(ctx context.Context) {
	before := c.store.read()
	asked := c.now()

	names := map[string]string{}
	for _, t := range before.Tokens {
		if t.ByID != "" { // it may come from another console
			names[t.ByID] = t.By
		}
	}

	for id, m := range before.Members {
		if m.Role != 0 {
			names[id] = m.Name
		}
	}

	if len(names) == 0 {
		return
	}

	found, err := c.directory.FindIDs(ctx, slices.Collect(maps.Keys(names))...)
	if err != nil {
		return // the lookups age, and access ends with the grace time
	}

	var changes []string
	_ = c.store.note(func(a *accounts) error { // with a full disk, a revocation must still take effect
		for id, u := range found {
			was, known := a.Members[id]
			if !known && before.Members[id].Role != 0 { // an administrator has just removed it
				continue
			}

			a.applyLookup(id, u, asked, c.now())

			if role := a.Members[id].Role; was.Role != 0 && role == 0 {
				changes = append(changes, fmt.Sprintf("ended the access of %s: %s", was.Name, u.Refusal))
			} else if was.Role != 0 && role != was.Role {
				changes = append(changes, fmt.Sprintf("changed the user %s: role %s (was %s)",
					was.Name, role, was.Role))
			}
		}

		return nil
	})

	for _, what := range slices.Concat(changes, c.revokeTokens(ctx, before.Tokens, found)) {
		c.record(control.Change{Caller: asDirectory, Operation: "recheckUsers", What: what})
	}
}

// revokeTokens deletes each of the tokens whose creator has lost their role, and describes what it did. If the shared
// accounts can't be changed, tokenCaller still refuses the tokens, and the next round tries again.
func (c *Console) revokeTokens(ctx context.Context, tokens map[string]Token, found map[string]directory.User) (changes []string) {
	var keys []string
	for key, t := range tokens {
		if u, ok := found[t.ByID]; ok && u.Role < t.Role {
			keys = append(keys, key)
			changes = append(changes, fmt.Sprintf("revoked the token %s of %s", t.Name, t.By))
		}
	}

	if len(keys) == 0 {
		return nil
	}

	err := c.change(control.WithCaller(ctx, asDirectory), func(a *accounts) error {
		for _, key := range keys {
			delete(a.Tokens, key)
		}
		return nil
	})
	if err != nil {
		c.options.Log.Warn("can't delete the tokens of a user who has lost their role; they don't work meanwhile", "error", err)
		return nil
	}

	return changes
}

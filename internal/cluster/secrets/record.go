package secrets

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/signed"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/net/trust"
)

// prefix begins the names of the documents, and the store's keys for offers.
const prefix = "secret/"

// A record is the content of a secret's document.
type record struct {
	Content []byte   `json:"content"`
	Earlier []string `json:"earlier,omitempty"` // fingerprints of former values: only such a file is ever replaced

	Rotation cluster.Rotation `json:"rotation,omitzero"`
	Other    []byte           `json:"other,omitempty"` // during a rotation, the value that is not in use

	document cluster.Document
}

func (r record) exists() bool { return r.document.Serial > 0 }

func fingerprint(text string) string { return signed.Hash([]byte(strings.TrimSpace(text))) }

func decode(d cluster.Document, err error) (record, error) {
	r := record{document: d}
	if err == nil && r.exists() {
		err = json.Unmarshal(d.Data, &r)
	}
	return r, err
}

func (k kind) stored(s *cluster.Session) (record, error) { return decode(s.Stored(prefix + k.name)) }

// publish writes the version after old. That ends a rotation.
func (k kind) publish(ctx context.Context, s *cluster.Session, old record, text string) error {
	next := record{
		Content:  []byte(text),
		Earlier:  old.Earlier,
		Rotation: cluster.Rotation{Count: old.Rotation.Count},
		document: old.document,
	}

	if old.exists() {
		next.Earlier = append(next.Earlier, fingerprint(string(old.Content)))
	}
	if old.Other != nil {
		next.Earlier = append(next.Earlier, fingerprint(string(old.Other)))
	}

	return k.store(ctx, s, next)
}

// store writes r as the version after r.document.
func (k kind) store(ctx context.Context, s *cluster.Session, r record) error {
	data, err := json.Marshal(r)
	if err == nil {
		_, err = s.Write(ctx, prefix+k.name, data, r.document, k.holders...)
	}
	return err
}

// derive publishes the agent.key that belongs to the cluster's director.key.
func derive(ctx context.Context, s *cluster.Session) error {
	from, err := decode(s.Stored(prefix + directorKey))
	if err != nil || !from.exists() {
		return err
	}

	key, err := trust.ParseKey(string(from.Content), trust.Director)
	if err != nil {
		return err
	}

	k, _ := find(agentKey)
	old, err := k.stored(s)
	if text := key.ForAgents().Text(); err == nil && string(old.Content) != text {
		err = k.publish(ctx, s, old, text)
	}
	if errors.Is(err, store.ErrChanged) { // another director was quicker
		return nil
	}

	return err
}

// Set makes text the cluster's value of a secret, and returns what the operator has to do next, if
// anything. It works on a director. At their next Sync, members replace files that hold an earlier
// value.
func Set(ctx context.Context, s *cluster.Session, name, text string) (advice string, err error) {
	k, err := findSettable(name)
	if err != nil {
		return "", err
	}

	text = k.plain(text)
	if err := k.validate(text); err != nil {
		return "", fmt.Errorf("the new %s: %w", name, err)
	}

	if !s.Self().Has(cluster.Director) {
		return "", cluster.ErrNotDirector
	}

	old, err := decode(s.Read(ctx, prefix+name))
	if err == nil {
		err = k.publish(ctx, s, old, text)
	}
	if err != nil {
		return "", err
	}

	_ = derive(ctx, s) // Sync completes it
	return k.after, nil
}

// Rotate is Set with a new random value.
func Rotate(ctx context.Context, s *cluster.Session, name string) (advice string, err error) {
	k, err := findSettable(name)
	if err != nil {
		return "", err
	}
	if k.login || name == CheckSecret {
		return "", fmt.Errorf("%s has to match another machine's settings: run drover cluster rotate, which changes both", name)
	}
	if k.fresh == nil {
		return "", fmt.Errorf("%s has to match another machine's settings: change those, then run drover cluster secrets set %s FILE", name, name)
	}

	return Set(ctx, s, name, k.fresh(""))
}

func findSettable(name string) (kind, error) {
	if name == agentKey {
		return kind{}, fmt.Errorf("%s is derived from %s: change that one", agentKey, directorKey)
	}
	return find(name)
}

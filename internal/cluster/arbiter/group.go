package arbiter

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store"
)

// The keys of a database are root/GROUP/motion and root/GROUP/vote/MACHINE. GROUP is a public key in hex.
const (
	root      = "mariadb/"
	motionKey = "motion"
	voteKey   = "vote/"

	maxValueSize = 8 << 10 // bytes
)

// Errors returned by Group.RequestVotes. Each completes a sentence such as "db2 can't take over: ...".
var (
	ErrAlone    = errors.New("the cluster has let the primary go on alone")
	ErrReplaced = errors.New("the cluster has agreed to replace the primary")
	ErrOutdated = errors.New("the cluster knows a newer state of the database")
	ErrNotOpen  = errors.New("the primary has not told the cluster that it has a replica")
	ErrNoVotes  = errors.New("too few of the directors, witnesses and database servers have answered")
)

// A Group is the servers of one database. They share a secret, and so a key with which they sign their motions.
type Group struct {
	session *cluster.Session
	key     ed25519.PrivateKey
	prefix  string
}

// NewGroup returns the group of the servers that know the secret, which must be random.
func NewGroup(session *cluster.Session, secret string) *Group {
	seed := sha256.Sum256([]byte("drover arbiter\x00" + secret))
	key := ed25519.NewKeyFromSeed(seed[:])
	public := key.Public().(ed25519.PublicKey)

	return &Group{session: session, key: key, prefix: root + hex.EncodeToString(public) + "/"}
}

// Prefix returns the prefix of the group's keys in the store. The caller may keep keys of its own there.
func (g *Group) Prefix() string { return g.prefix }

// Tally reads the group's current proposal and each machine's vote from s, a snapshot of the store. It ignores values
// whose signatures are wrong.
func (g *Group) Tally(s store.State) Tally {
	t := Tally{Votes: map[string]Motion{}}
	t.Motion, _, _ = readMotion(g.session, s.Find(g.prefix+motionKey))

	for _, m := range g.session.Roster().Machines {
		if vote, ok := readVote(g.session, s.Find(g.prefix+voteKey+m.ID), m.ID); ok {
			t.Votes[m.ID] = vote
		}
	}

	return t
}

// Allows returns nil if RequestVotes may propose m, and otherwise the error that RequestVotes would return.
func (t Tally) Allows(m Motion) error {
	switch order := t.Motion.Compare(m.Term); {
	case order < 0:
		return ErrNotOpen
	case t.Motion.Epoch == m.Epoch && t.Motion.Outcome == Alone && m.Outcome != Alone:
		return ErrAlone
	case order > 0:
		return ErrOutdated
	case t.Motion.Outcome == Replace && m.Outcome != Replace:
		return ErrReplaced
	}

	return nil
}

// Announce proposes m, unless the store has a newer term or another outcome. It waits for no vote. Only the primary may
// announce a term: as Open once a replica has it, or as Alone if its record says so.
func (g *Group) Announce(ctx context.Context, m Motion) error {
	return g.propose(ctx, m, func(Tally) error { return nil })
}

// RequestVotes proposes an outcome for a term that the primary has announced. It returns nil once a majority of the
// arbiters has voted for the outcome, and ErrNoVotes if ctx ends first.
func (g *Group) RequestVotes(ctx context.Context, m Motion, arbiters []string) error {
	if err := g.propose(ctx, m, func(t Tally) error { return t.Allows(m) }); err != nil {
		return err
	}

	for s := range g.session.Store().Watch(ctx, g.prefix) {
		switch t := g.Tally(s); {
		case t.Carried(m, arbiters):
			return nil
		case t.defeated(m, arbiters):
			return ErrOutdated
		}
	}

	return ErrNoVotes
}

// propose writes m by compare-and-swap, so that with an honest store all arbiters receive the same outcome first.
func (g *Group) propose(ctx context.Context, m Motion, allowed func(Tally) error) error {
	key := g.prefix + motionKey
	for ctx.Err() == nil {
		v, err := g.session.Store().Get(ctx, key)
		if err != nil {
			return unavailable(err)
		}

		last, _, _ := readMotion(g.session, v)
		if err := allowed(Tally{Motion: last}); err != nil {
			return err
		}
		if last.nextVote(m) == last {
			// The store already has m, or a motion that m can't replace.
			return nil
		}

		_, err = store.Put(ctx, g.session.Store(), key, g.sign(m), v.Version)
		if !errors.Is(err, store.ErrChanged) {
			return unavailable(err)
		}
	}

	return store.ErrUnavailable
}

// unavailable turns a timeout into store.ErrUnavailable, and returns any other error as it is.
func unavailable(err error) error {
	if errors.Is(err, context.DeadlineExceeded) {
		return store.ErrUnavailable
	}
	return err
}

// sign encodes m and signs it twice. The group's signature, which precedes the text, proves that the proposer knows the
// database's secret. This machine's signature around both proves that the proposer is a member of the cluster.
func (g *Group) sign(m Motion) []byte {
	text := encode(m)
	signature := ed25519.Sign(g.key, text)
	return g.session.Sign(g.prefix+motionKey, append(signature, text...))
}

// readMotion returns the motion in v, and the ID of the machine that has proposed it.
func readMotion(session *cluster.Session, v store.Value) (m Motion, proposer string, err error) {
	// The group's name is its public key, so an arbiter can check the motion without the database's secret.
	group := strings.TrimSuffix(strings.TrimPrefix(v.Key, root), "/"+motionKey)
	public, err := hex.DecodeString(group)
	if err != nil || len(public) != ed25519.PublicKeySize || len(v.Data) > maxValueSize {
		return Motion{}, "", fmt.Errorf("%.100q is no motion", v.Key)
	}

	machine, data, err := session.Verify(v.Key, v.Data)
	if err != nil {
		return Motion{}, "", err
	}

	m, ok := verifyMotion(public, data)
	if !ok {
		return Motion{}, "", fmt.Errorf("%s does not have the database's secret", machine.Name)
	}

	return m, machine.ID, nil
}

// verifyMotion decodes a motion that follows its group's signature. It reports whether both are valid.
func verifyMotion(public ed25519.PublicKey, data []byte) (m Motion, ok bool) {
	if len(data) < ed25519.SignatureSize {
		return Motion{}, false
	}

	signature := data[:ed25519.SignatureSize]
	text := data[ed25519.SignatureSize:]
	if !ed25519.Verify(public, text, signature) {
		return Motion{}, false
	}

	if err := json.Unmarshal(text, &m); err != nil {
		return Motion{}, false
	}

	return m, m.Outcome == Open || m.Outcome == Alone || m.Outcome == Replace
}

// readVote returns the vote in v, and reports whether the machine with this ID has signed it.
func readVote(session *cluster.Session, v store.Value, id string) (m Motion, ok bool) {
	if len(v.Data) == 0 || len(v.Data) > maxValueSize {
		return Motion{}, false
	}

	machine, data, err := session.Verify(v.Key, v.Data)
	if err != nil || machine.ID != id {
		return Motion{}, false
	}

	err = json.Unmarshal(data, &m)
	return m, err == nil
}

func encode(value any) []byte {
	text, _ := json.Marshal(value) // Numbers and strings always encode.
	return text
}

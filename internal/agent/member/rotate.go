package member

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/secrets"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/net/remote"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// Authority stands for the CA where a Rotator takes the name of a secret.
const Authority = "the CA"

// stepTimeout is how long one member may take for one step.
const stepTimeout = time.Minute

// A Rotator replaces secrets or the CA, from a director. It stores a step, has each member confirm
// it, and only then stores the next. See docs/design/cluster.md#rotation.
type Rotator struct {
	Without []string // the names or IDs of members that are down
	Force   bool     // go on although directors outside the cluster use the secrets
	// Reached is called when all members have confirmed a step.
	Reached func(name string, step cluster.Step)

	session *cluster.Session
	send    func(context.Context, cluster.Machine, stepRequest) error
}

// NewRotator returns a Rotator that asks the members at their cluster ports.
func NewRotator(s *cluster.Session) *Rotator {
	return &Rotator{session: s, send: func(ctx context.Context, m cluster.Machine, request stepRequest) error {
		ctx, cancel := context.WithTimeout(ctx, answerTimeout)
		defer cancel()
		return callMember(ctx, s, m, "/v1/rotation", request, &control.None{})
	}}
}

func (r *Rotator) skips(m cluster.Machine) bool {
	return slices.ContainsFunc(r.Without, func(name string) bool {
		found, _ := r.session.Roster().Find(name)
		return found.ID == m.ID
	})
}

// Check returns why the members can't follow a rotation of the named secrets, with a line for each. It changes nothing.
func (r *Rotator) Check(ctx context.Context, names ...string) error {
	if _, err := r.session.Read(ctx, "roster"); err != nil {
		return err
	}

	roster := r.session.Roster()
	for _, name := range r.Without {
		if _, ok := roster.Find(name); !ok {
			return fmt.Errorf("no member is named %.60q: see drover cluster status", name)
		}
	}

	var faults []error
	for _, m := range roster.Machines {
		err := r.send(ctx, m, stepRequest{Pass: checking, Names: names, Force: r.Force})
		switch refusal, refused := errors.AsType[*control.Error](err); {
		case refused && refusal.Status == http.StatusNotFound:
			err = fmt.Errorf("%s runs Drover 0.3.0 or older: upgrade it", m.Name)
		case err == nil && r.skips(m):
			err = fmt.Errorf("%s is up: leave it out of --without", m.Name)
		case err == nil || refused:
		case !r.skips(m):
			err = fmt.Errorf("%w: start its agent, or add --without %s if the machine is down", err, m.Name)
		case m.Voter && slices.Contains(names, Authority) && !r.sparesVoter():
			err = fmt.Errorf("%s is a voter, and etcd needs it while the others restart: start it, or remove it", m.Name)
		default:
			err = nil
		}

		faults = append(faults, err)
	}

	return errors.Join(faults...)
}

// sparesVoter reports whether etcd keeps its quorum if one more voter stops.
func (r *Rotator) sparesVoter() bool {
	all := votersOf(r.session.Roster())
	return len(slices.DeleteFunc(slices.Clone(all), r.skips))-1 > len(all)/2
}

// Rotate replaces one secret or the CA, or completes a rotation that was cut short. If a machine is
// removed meanwhile, it replaces the value once more.
func (r *Rotator) Rotate(ctx context.Context, name string) error {
	c, err := r.read(ctx, name)
	for err == nil {
		if c.Step != cluster.Idle {
			if err := r.confirm(ctx, name, c); err != nil {
				return err
			}
			r.Reached(name, c.Step)
		}

		c, err = r.advance(ctx, name, c.Rotation)
		if err == nil && c.Step == cluster.Idle && !c.Exposed(r.session.Roster()) {
			return nil
		}
	}

	return err
}

func (r *Rotator) read(ctx context.Context, name string) (secrets.Change, error) {
	if _, err := r.session.Read(ctx, "roster"); err != nil || name == Authority {
		return secrets.Change{Rotation: r.session.Roster().Authorities.Rotation}, err
	}
	return secrets.ReadChange(ctx, r.session, name)
}

// advance stores the step after from, and returns it.
func (r *Rotator) advance(ctx context.Context, name string, from cluster.Rotation) (_ secrets.Change, err error) {
	for err = store.ErrChanged; errors.Is(err, store.ErrChanged); { // the document was encrypted for new members
		if name == Authority {
			err = r.session.AdvanceAuthority(ctx, from)
		} else {
			err = secrets.Advance(ctx, r.session, name, from)
		}
	}

	if err != nil {
		return secrets.Change{}, err
	}

	return r.read(ctx, name)
}

// confirm waits until each member has taken a step, and then has each test the result. It asks one member at a time,
// because a voter restarts its etcd.
func (r *Rotator) confirm(ctx context.Context, name string, c secrets.Change) (err error) {
	request := stepRequest{Names: []string{name}, Rotation: c.Rotation}
	if name == secrets.BackupKey {
		if request.Succession, err = remote.NewSuccession(c.Old, c.New); err != nil {
			return err
		}
	}

	if err := secrets.Derive(ctx, r.session, name); err != nil {
		return err
	}

	for _, request.Pass = range []pass{applying, verifying} {
		for _, m := range slices.DeleteFunc(r.session.Roster().Machines, r.skips) {
			if err := r.await(ctx, m, request); err != nil {
				return err
			}
		}
	}

	return nil
}

// await repeats a request until the member has taken the step. It does not repeat a test, because servers ban a client
// whose logins keep failing.
func (r *Rotator) await(ctx context.Context, m cluster.Machine, request stepRequest) error {
	for begin := time.Now(); ; {
		err := r.send(ctx, m, request)
		if err == nil ||
			request.Pass == verifying ||
			time.Since(begin) > stepTimeout ||
			sleep.For(ctx, quickly) != nil {
			return err
		}
	}
}

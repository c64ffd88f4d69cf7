package sharedconfig

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/config/configfile"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

func TestAChangeReachesAllDirectorsWithItsAuthor(t *testing.T) {
	withPair(t, func(t *testing.T, a, b *director) {
		state, err := b.apply(alice, "rr", "wlc", 0)
		must.NoError(t, err)
		equal(t, []configfile.DirectorState{{Name: "lb1", State: inForce}, {Name: "lb2", State: inForce}}, state.Directors)
		a.runs("wlc")
		equal(t, a.text(), b.text())

		h, err := a.editor.History()
		must.NoError(t, err)
		last := h.Versions[len(h.Versions)-1]
		equal(t, "applied alice lb2", last.How+" "+last.By+" "+last.Director)
		equal(t, []string{"alice changed the shared configuration on lb2"}, a.trail())
		equal(t, []string{"root shared the configuration of lb1, lb2 on lb1"}, b.trail())
	})
}

func TestOneRefusalChangesNoDirector(t *testing.T) {
	withPair(t, func(t *testing.T, a, b *director) {
		refusedWith(t, "lb2: "+b.path+":9: nonsense", second(a.apply(alice, "lb_algo rr", "@lb2 nonsense\nlb_algo wlc", 0)))
		b.onReload.Store(new(func() error { return errors.New("the proxy says no") }))
		refusedWith(t, "rolled back on all directors: lb2: the proxy says no", second(a.apply(alice, "rr", "wlc", 0)))
		a.runs("rr")
		b.runs("rr")
		a.shows("in_force in_force")
		must.NoError(t, second(a.apply(alice, "rr", "wlc", 0)))
	})
}

// Only lb2's included file uses the variable as a program, so lb1 can't see what the change does.
func TestOnlyRootAddsProgramsOnAnyDirector(t *testing.T) {
	withPair(t, func(t *testing.T, a, b *director) {
		b.write("own.inc", "virtual_server 192.0.2.101 80 {\nprotocol TCP\nquorum_up $HOOK\nreal_server 192.0.2.11 80 { }\n}\n")
		refusedWith(t, "only root", second(a.apply(alice, "lb_algo rr", "@lb2 quorum_up /bin/false", 0)))
		refusedWith(t, "quorum_up: only root", second(a.apply(alice, "/bin/true", "/bin/false", 0)))
		must.NoError(t, second(a.apply(root, "/bin/true", "/bin/echo", 0)))

		b.stop()
		must.NoError(t, second(a.apply(alice, "/bin/echo", "/bin/false", 0)))
		must.NoError(t, second(a.apply(root, "rr", "wlc", 0)))
		b.start()
		a.shows("in_force refused refused:lb2")
		b.runs("rr")
		must.NoError(t, second(b.take(b.asRoot(), ShareReason{})))
		b.runs("wlc")
	})
}

func TestADirectorThatWasAwayCatchesUp(t *testing.T) {
	withPair(t, func(t *testing.T, a, b *director) {
		b.kill()
		state, err := a.apply(alice, "rr", "wlc", 0)
		must.NoError(t, err)
		equal(t, away, state.Directors[1].State)
		must.NoError(t, second(a.apply(root, "wlc", "lc", 0)))
		b.start()
		b.shows("in_force in_force")
		b.runs("lc")
		equal(t, []string{"alice changed the shared configuration on lb1", "root changed the shared configuration on lb1"}, b.trail()[1:])
	})
}

func TestWithoutQuorumOnlyALocalChangeWorks(t *testing.T) {
	withPair(t, func(t *testing.T, a, b *director) {
		b.cut(true)
		pass(time.Minute)
		b.stop()
		b.start()
		b.cut(true)
		pass(time.Minute)
		b.shows("away in_force frozen:lb2")
		if age := time.Since(b.status().AsOf); age < time.Minute || age > 2*time.Minute {
			t.Errorf("the state is said to be %v old", age)
		}

		refusedWith(t, "--local", second(b.apply(alice, "rr", "wlc", 0)))
		shown, err := b.editor.Text(0)
		must.NoError(t, err)

		state, err := b.editor.Apply(t.Context(), alice, strings.Replace(shown.Text, "rr", "wlc", 1), shown.Version, time.Minute)
		must.NoError(t, err)
		must.NoError(t, second(b.Confirm(t.Context(), alice, state.Version)))
		b.cut(false)
		a.shows("in_force edited edited:lb2")
		b.runs("wlc")
	})
}

func TestSlowAChangeThatNeedsConfirmation(t *testing.T) {
	tier.Slow(t)

	version := func(d *director) int {
		h, err := d.editor.History()
		must.NoError(d.t, err)
		return h.Trial.Version
	}

	for _, row := range []struct {
		name, want string
		then       func(a, b *director)
	}{
		{"confirmed on the other director", "wlc", func(_, b *director) { must.NoError(b.t, second(b.Confirm(b.t.Context(), alice, version(b)))) }},
		{"rolled back on the other director", "rr", func(a, b *director) {
			must.NoError(b.t, second(b.Rollback(b.t.Context(), alice, version(b))))
			a.runs("rr")
		}},
		{"not confirmed", "rr", func(a, _ *director) { refusedWith(a.t, "not confirmed yet", second(a.apply(alice, "wlc", "lc", 0))) }},
		{"it cuts the network", "rr", func(a, b *director) {
			a.cut(true)
			b.cut(true)
			refusedWith(a.t, "no quorum", second(a.Confirm(a.t.Context(), alice, version(a))))
			pass(time.Minute)
			a.runs("rr")
			b.runs("rr")
			a.cut(false)
			b.cut(false)
		}},
		{"a director restarts", "rr", func(a, b *director) {
			b.kill()
			b.start()
			a.runs("rr")
		}},
		{"confirmed while a director is cut off", "wlc", func(a, b *director) {
			b.cut(true)
			must.NoError(a.t, second(a.Confirm(a.t.Context(), alice, version(a))))
			pass(time.Minute)
			b.runs("rr")
			b.cut(false)
		}},
	} {
		t.Run(row.name, func(t *testing.T) {
			withPair(t, func(t *testing.T, a, b *director) {
				must.NoError(t, second(a.apply(alice, "rr", "wlc", time.Minute)))
				b.runs("wlc")
				row.then(a, b)
				pass(70 * time.Second)
				a.runs(row.want)
				b.runs(row.want)
				a.shows("in_force in_force")
				must.NoError(t, second(b.apply(alice, "TCP", "UDP", 0)))
			})
		})
	}
}

func TestSlowADirectorThatDiesMidwayLeavesAllOrNothing(t *testing.T) {
	tier.Slow(t)

	for _, row := range []struct {
		name, want string
		committed  bool
		within     time.Duration
	}{
		{"before the commit", "rr", false, 0},
		{"after the commit", "wlc", true, 0},
		{"after the commit, with confirmation", "rr", true, time.Minute},
	} {
		t.Run(row.name, func(t *testing.T) {
			withPair(t, func(t *testing.T, a, b *director) {
				if row.committed {
					a.onReload.Store(new(func() error {
						a.cluster.Cut(a.session, true)
						return errors.New("killed")
					}))
					refusedWith(t, "on all directors or on none", second(a.apply(alice, "rr", "wlc", row.within)))
				} else {
					w := a.worker.Load()
					v, _ := w.look()
					must.NoError(t, second(w.collectAnswers(t.Context(), v, w.successor(v, alice, strings.Replace(a.text(), "rr", "wlc", 1)))))
				}

				a.kill()
				pass(100 * time.Second)
				b.runs(row.want)
				if v, _ := b.worker.Load().look(); v.Proposal != nil || v.Previous != nil {
					t.Errorf("the change is still open: %+v", v.record)
				}

				a.start()
				a.shows("in_force in_force")
				a.runs(row.want)
			})
		})
	}
}

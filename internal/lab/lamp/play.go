package lamp

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/lab/demo"
)

// An Audience receives the demo's progress, for display.
type Audience interface {
	Begin(title, story string)
	Show(demo.Event) // a Command or a Waiting
	End(Scene)
}

// A Scene is one thing that happened to the site, and what visitors saw of it.
type Scene struct {
	Title    string        `json:"title"`
	Outcome  string        `json:"outcome"`
	At       time.Duration `json:"at_ns"`   // when it happened, since the start of the scene
	Took     time.Duration `json:"took_ns"` // from then to the outcome
	Requests []Request     `json:"requests"`
}

// A Report is the result of the demo.
type Report struct {
	OK     bool         `json:"ok"`
	Scenes []Scene      `json:"scenes"`
	Checks []demo.Check `json:"checks"`
}

type play struct {
	Site
	audience Audience
	browser  Browser
	crowd    *crowd    // of the current scene
	happened time.Time // when that scene's clock started
}

// Play runs the demo on a new site with three servers and separate directors.
func (s Site) Play(ctx context.Context, a Audience) (Report, error) {
	p := &play{Site: s, audience: a, browser: s.Browser()}
	if err := p.browser.Register(ctx, "visitor"); err != nil {
		return Report{}, fmt.Errorf("log in to the shop: %w", err)
	}

	if err := s.awaitReady(ctx); err != nil {
		return Report{}, err
	}

	report := Report{OK: true}
	var confirmed []string
	for _, act := range acts {
		scene, err := p.perform(ctx, act)
		if err != nil {
			return Report{}, fmt.Errorf("%s: %w", strings.ToLower(act.title), err)
		}

		report.Scenes = append(report.Scenes, scene)
		for _, r := range scene.Requests {
			if r.Order != "" {
				confirmed = append(confirmed, r.Order)
			}
		}
	}

	a.Show(demo.Waiting{Text: "looking for every order on every server"})
	report.Checks = p.checks(ctx, confirmed)
	for _, c := range report.Checks {
		report.OK = report.OK && c.OK
	}

	return report, ctx.Err()
}

func (p *play) perform(ctx context.Context, a act) (Scene, error) {
	p.audience.Begin(a.title, a.story)

	scene, err := p.watch(ctx, a)
	if err != nil {
		return scene, err
	}

	p.audience.End(scene)
	if a.after != nil {
		err = a.after(p, ctx)
	}
	if err == nil && a.revive != "" {
		err = p.revive(ctx, a.revive)
	}

	return scene, err
}

// watch runs one act of the demo, such as saving a page, while simulated visitors place orders
// before, during and after it. It returns what the visitors saw, as a Scene.
func (p *play) watch(ctx context.Context, a act) (scene Scene, err error) {
	p.crowd = newCrowd(ctx, p.browser)
	defer func() { scene.Requests = p.crowd.end() }()

	if err := p.awaitOrders(ctx, 10); err != nil {
		return scene, err
	}

	p.happened = time.Now()
	if err := a.do(p, ctx); err != nil {
		return scene, err
	}

	scene = Scene{Title: a.title, Outcome: a.outcome, At: p.happened.Sub(p.crowd.began), Took: time.Since(p.happened)}
	return scene, p.awaitOrders(ctx, 20)
}

func (p *play) awaitOrders(ctx context.Context, n int) error {
	p.audience.Show(demo.Waiting{Text: "visitors are ordering"})
	since := time.Now()

	return Await(ctx, func() error {
		if p.crowd.confirmedSince(since) < n {
			return errors.New("the shop takes no orders")
		}
		return nil
	})
}

// show runs a shell command on node, and displays the command and its output in the demo.
func (p *play) show(ctx context.Context, node, line string) error {
	p.audience.Show(demo.Waiting{Text: node + "# " + line})
	out, err := p.Type(ctx, node, line)
	if err == nil {
		p.audience.Show(demo.Command{Node: node, Line: line, Output: out})
	}
	return err
}

// Until runs shell commands on a machine repeatedly, until they succeed or Await times out.
func (s Site) Until(ctx context.Context, node, commands string) error {
	return Await(ctx, func() error {
		_, err := s.Type(ctx, node, commands)
		return err
	})
}

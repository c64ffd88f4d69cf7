// Package deploy sets a site up on bare machines over SSH, and changes it later: "drover deploy".
//
// It surveys the machines, checks them, has the recipe make a plan, and runs what is needed of that. All state is on
// the machines, so any administrator with the site's file can go on.
package deploy

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// A contact is a machine that deploy has logged in to.
type contact struct {
	site.Machine
	host  *host.Host
	facts survey.Facts
	err   error // why the login or the survey has failed
}

// dial logs in to all machines.
func dial(ctx context.Context, d *host.Dialer, machines []site.Machine) ([]*contact, error) {
	contacts := make([]*contact, len(machines))
	return contacts, plan.Each(machines, func(i int, m site.Machine) error {
		h, err := d.Dial(ctx, m.Destination())
		contacts[i] = (&contact{Machine: m, host: h, err: err})
		if errors.Is(err, host.ErrConnection) {
			command := []string{"ssh", m.Destination()}
			if d.ConfigFile != "" {
				command = slices.Insert(command, 1, "-F", d.ConfigFile)
			}
			err = fmt.Errorf("%w\nMake this work first: %s", err, shell.Quote(command...))
		}

		if err != nil {
			return &plan.TaskError{Machine: m.Destination(), Title: "log in", Err: err}
		}

		return nil
	})
}

// look surveys the machines.
func look(ctx context.Context, contacts []*contact) error {
	return plan.Each(contacts, func(_ int, c *contact) (err error) {
		if c.facts, err = survey.Take(ctx, c.host, plan.State); err != nil {
			return &plan.TaskError{Machine: c.Destination(), Title: "look at the machine", Err: err}
		}
		c.facts.Locate(c.Address)
		return nil
	})
}

// probe asks each machine who is on its segment and which ports it reaches, and returns the facts of all.
func probe(ctx context.Context, s site.Site, contacts []*contact) (survey.Machines, error) {
	before := factsOf(contacts)
	err := plan.Each(contacts, func(i int, c *contact) error {
		err := c.facts.Probe(ctx, c.host, survey.Wanted(s, c.facts))
		if err == nil {
			err = c.facts.Connect(ctx, c.host, survey.Needed(s, s.Machines[i], before))
		}
		if err != nil {
			return fmt.Errorf("%s: %w", c.Name, err)
		}

		return nil
	})

	return factsOf(contacts), err
}

func factsOf(contacts []*contact) survey.Machines {
	all := survey.Machines{}
	for _, c := range contacts {
		all[c.Name] = c.facts
	}
	return all
}

// latest returns the newest record that any of the machines has, of a run that has ended or not. It is the zero Site
// on bare machines.
func latest(contacts []*contact) (newest site.Site) {
	for _, c := range contacts {
		for _, s := range []*site.Site{c.facts.Applied, c.facts.Pending} {
			if s != nil && s.Serial > newest.Serial {
				newest = *s
			}
		}
	}

	return newest
}

// name gives each machine without a name the one that it had before, or else its host name. Machines with the same host
// name, as clones have, get the last byte of their address added.
func name(contacts []*contact) []site.Machine {
	before := latest(contacts)
	machines := make([]site.Machine, len(contacts))
	for i, c := range contacts {
		if m, ok := before.At(c.Address); ok && c.Name == "" {
			c.Name = m.Name
		}
		machines[i] = c.Machine
	}

	for i, c := range contacts {
		if c.Name != "" {
			continue
		}

		name, err := site.ParseName(c.facts.Hostname)
		if err != nil || name == "localhost" {
			name = "server"
		}

		if name == "server" || slices.ContainsFunc(contacts, func(o *contact) bool {
			return o != c && (strings.EqualFold(o.facts.Hostname, name) || strings.EqualFold(o.Name, name))
		}) {
			name = fmt.Sprintf("%.58s-%d", name, c.Address.As4()[3])
		}

		c.Name = name
		machines[i].Name = name
	}

	return machines
}

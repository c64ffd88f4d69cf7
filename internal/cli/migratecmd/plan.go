package migratecmd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/datapath/admin"
	"github.com/drover-lvs/drover/internal/datapath/migrate"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/doctor/examine"
	"github.com/drover-lvs/drover/internal/ipvs"
	"github.com/drover-lvs/drover/internal/lvs"
)

// A migratePlan says what `drover migrate` would do, and what speaks against it.
type migratePlan struct {
	To          active.Kind `json:"to"`
	Resumes     bool        `json:"resumes"` // an interrupted run
	Services    int         `json:"services"`
	Servers     int         `json:"real_servers"`
	Connections int         `json:"connections"` // with the templates
	Imports     []string    `json:"imports"`     // netfilter's rules, as Drover's commands
	Obstacles   []string    `json:"obstacles"`   // forbid the move
	Objections  []string    `json:"objections"`  // forbid it without --force
	Notes       []string    `json:"notes"`
	Afterwards  []string    `json:"afterwards"` // what is left for the operator to do

	already    bool
	interfaces []string // that the director's file names
	services   []lvs.ServiceState
	access     []lvs.AccessRule
	marks      []lvs.MarkRule
}

// takeOver is the way from keepalived to Drover on ip_vs that keeps the connections.
const takeOver = `keepalived is running, and would go on writing to ip_vs. First let Drover
take over its table. These commands keep the connections:
  systemctl disable keepalived
  systemctl kill -s STOP keepalived
  systemctl kill -s KILL keepalived
  systemctl enable --now drover
Then run "drover migrate" again`

// planMigration examines the director. It changes nothing, except that it loads the module ip_vs for --back.
func planMigration(ctx context.Context, host *migrate.Machine, f *migrateFlags) (*migratePlan, error) {
	p := &migratePlan{
		To:         active.BPF,
		Imports:    []string{},
		Obstacles:  []string{},
		Objections: []string{},
		Notes:      []string{},
		Afterwards: []string{},
	}
	if f.back {
		p.To = active.IPVS
	}

	journal, err := host.Journal()
	if err != nil {
		return nil, err
	}
	p.Resumes = journal != nil

	on, err := forwardingPath(journal)
	p.already = on == p.To && !p.Resumes
	if err != nil || p.already {
		return p, err
	}

	if !p.Resumes && !f.back && examine.KeepalivedBalances() {
		return nil, errors.New(takeOver)
	}

	table, err := active.OpenKind(on, false)
	if err != nil {
		return nil, err
	}
	defer table.Close()

	if err := p.count(table); err != nil {
		return nil, err
	}

	if !p.Resumes {
		p.checkOwners()
		p.runDoctor(ctx)
	}

	switch {
	case p.To == active.IPVS && on == active.BPF:
		err = p.checkBack(ctx, table)
	case p.To == active.BPF && (journal == nil || journal.To == active.BPF || !pins.HasDirector()):
		p.importRules(ctx)
	}

	p.noteResets(f.load)
	return p, err
}

// noteResets names the links that the move may reset.
func (p *migratePlan) noteResets(load datapath.Options) {
	if len(load.Interfaces) == 0 {
		load.Interfaces = p.interfaces
	}

	// The move itself reports an error.
	var names []string
	switch {
	case p.To == active.IPVS:
		names, _ = datapath.ResetsAtUnload()
	case !pins.HasDirector():
		names, _ = datapath.ResetsAtLoad(load)
	}

	if len(names) > 0 {
		p.Notes = append(p.Notes, "The move may reset the link of "+strings.Join(names, ", ")+" for some seconds. "+
			"In a pair, move the director that is BACKUP.")
	}
}

// forwardingPath returns the data path that has the whole table.
func forwardingPath(journal *migrate.Journal) (active.Kind, error) {
	switch {
	case active.Current().Kind == active.IPVS, journal != nil && journal.Foreign && !journal.Claimed:
		return active.IPVS, nil
	case pins.HasDirector():
		return active.BPF, nil
	case ipvs.HasServices():
		return active.IPVS, nil
	}

	return active.Auto, errors.New(`there is nothing to move: neither ip_vs nor BPF has services; "drover datapath load --data-path" chooses one`)
}

func (p *migratePlan) count(table active.Table) (err error) {
	p.services, err = table.Services()
	for _, s := range p.services {
		p.Services++
		p.Servers += len(s.Destinations)
		for _, d := range s.Destinations {
			p.Connections += int(d.ActiveConns + d.InactConns + d.PersistConns)
		}
	}

	return err
}

// checkOwners looks for what other programs have in the two data paths.
func (p *migratePlan) checkOwners() {
	exists := func(name string) bool {
		_, err := net.InterfaceByName(name)
		return err == nil
	}
	if slices.ContainsFunc(examine.KubernetesDevices, exists) {
		p.Obstacles = append(p.Obstacles,
			"Kubernetes manages services in this host's ip_vs: move the VIPs to a director on another host")
	} else if p.To == active.IPVS && ipvs.HasServices() {
		p.Obstacles = append(p.Obstacles,
			`ip_vs already has services, which the move would replace: delete them with the kernel's own "ipvsadm -C"`)
	}

	if p.To == active.BPF && pins.HasDirector() {
		p.Obstacles = append(p.Obstacles, "BPF is already loaded beside ip_vs, and the move would replace its services")
	}

	if p.To == active.IPVS {
		if err := ipvs.LoadModule(); err != nil {
			p.Obstacles = append(p.Obstacles, err.Error())
		}
	} else if err := datapath.Probe(); err != nil {
		p.Obstacles = append(p.Obstacles, err.Error())
	}
}

func (p *migratePlan) print(out *ui.Printer) error {
	title := fmt.Sprintf("Move from %s to %s", migrate.Other(p.To).Name(), p.To.Name())
	if p.Resumes {
		title = "An earlier move was interrupted. End it on " + p.To.Name()
	}

	err := out.Paragraph(ui.Bold, fmt.Sprintf("%s: %s, %s, %s.",
		title,
		human.Count(p.Services, "service"),
		human.Count(p.Servers, "real server"),
		human.Count(p.Connections, "connection"),
	), "")
	steps := []string{
		"Copy the services, timeouts, tunes, connections and persistent clients. The counters start at 0.",
		"Switch, and watch the traffic. Go back if it stops.",
		"Clear " + migrate.Other(p.To).Name() + ".",
	}

	for _, part := range []struct {
		title string
		style ui.Style
		lines []string
	}{
		{"Steps", ui.Plain, steps},
		{"Rules to import from netfilter", ui.Plain, p.Imports},
		{"Notes", ui.Plain, p.Notes},
		{"To do afterwards", ui.Plain, p.Afterwards},
		{"Objections", ui.Yellow, p.Objections},
		{"Obstacles", ui.Red, p.Obstacles},
	} {
		if len(part.lines) > 0 {
			err = errors.Join(err, out.Printf("%s:\n", part.title))
		}

		for _, line := range part.lines[:min(len(part.lines), admin.WarnedRules)] {
			err = errors.Join(err, out.Paragraph(part.style, "  - "+line, "  "))
		}

		if more := len(part.lines) - admin.WarnedRules; more > 0 {
			err = errors.Join(err, out.Printf("  - and %d more: see --json\n", more))
		}
	}

	return err
}

// refusal returns an error if the plan must not be carried out.
func (p *migratePlan) refusal(force bool) error {
	switch {
	case len(p.Obstacles) > 0:
		return errors.New("nothing was changed: remove the obstacles first")
	case len(p.Objections) > 0 && !force:
		return errors.New("nothing was changed: resolve the objections, or accept them with --force")
	}

	return nil
}

package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/trust"
)

// newMachinesCommand returns `drover machines`, which shows the real servers' load and the other directors, as this
// director sees them.
func newMachinesCommand(env *environment) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "machines",
		Short: "Show the load of the real servers, and the other directors",
		Long: `Show what the agents of the real servers, and the other directors, have told
this director. To set that up, begin with "drover machines key".`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			s, err := directorSnapshot(cmd.Context())
			if err != nil {
				return err
			}
			for _, part := range s.Parts {
				if part.Name == "machines" && part.Error != "" {
					return errors.New(part.Error)
				}
			}
			if asJSON {
				return writeJSON(env.stdout, map[string]any{"machines": append([]status.Machine{}, s.Machines...), "directors": append([]status.Peer{}, s.Peers...)})
			}
			out := &screen{p: newPrinter(env)}
			showPeers(out, s)
			if showMachines(out, s); !out.begun {
				out.line(cell{text: `This director asks no other machine. To set that up, run "drover machines key".`})
			}
			return out.err
		},
	}
	cmd.AddCommand(newMachinesKey(env))
	return withJSONFlag(cmd, &asJSON)
}

const keyAdvice = `%s

%s
  Copy it to the other directors, and to no real server. In keepalived.conf,
  add a block machines { } inside drover { }.
%s
  Copy it to the real servers. In drover.conf, add a block directors { }.
`

// newMachinesKey returns `drover machines key`, which creates the key with which directors and agents authenticate each
// other.
func newMachinesKey(env *environment) *cobra.Command {
	return &cobra.Command{
		Use:   "key [FOLDER]",
		Short: "Make the key by which directors and agents know each other",
		Long: `Make the cluster's key: director.key for the directors, and agent.key for the
real servers. FOLDER is ` + trust.Folder + ` by default. Run this once, on one director.
It never replaces a key, and it can make a lost agent.key again.`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 || len(args) == 1 && args[0] == "" {
				return usageError("expected one FOLDER, or none for %s", trust.Folder)
			}
			return nil
		},
		RunE: func(_ *cobra.Command, args []string) error {
			folder, result := trust.Folder, "The key exists already, and stays."
			if len(args) == 1 {
				folder = args[0]
			}
			if fresh, err := trust.MakeKeys(folder); err != nil {
				return err
			} else if fresh {
				result = "Made a new key."
			}
			return newPrinter(env).printf(keyAdvice, result, filepath.Join(folder, trust.Director.FileName()), filepath.Join(folder, trust.Agent.FileName()))
		},
	}
}

// contactCells returns the table cells that say whether another machine answers this director: its state and, if it does not
// answer, a note with the error and the age of its last report. figures is the style for that report's numbers.
func contactCells(now time.Time, c status.Contact) (state cell, figures style, note cell) {
	if c.State == status.Answers {
		return cell{text: string(c.State), style: green}, plain, cell{}
	}
	note = cell{text: c.Error, style: yellow}
	if !c.LastSeen.IsZero() {
		note.text = "as of " + since(now, c.LastSeen) + "; " + c.Error
	}
	return cell{text: string(c.State), style: yellow}, faint, note
}

func showPeers(out *screen, s *status.Snapshot) {
	if len(s.Peers) == 0 {
		return
	}
	rows := [][]cell{header("DIRECTOR", "ADDRESS", "STATE", "VRRP", "")}
	for _, p := range s.Peers {
		var routers []string
		for _, r := range p.VRRP {
			routers = append(routers, r.Name+" "+r.State)
		}
		state, figures, note := contactCells(s.At, p.Contact)
		rows = append(rows, []cell{{text: p.Name, style: bold}, {text: p.Address.String()}, state, {text: strings.Join(routers, ", "), style: figures}, note})
	}
	out.gap()
	out.table(rows, 2)
}

func showMachines(out *screen, s *status.Snapshot) {
	if len(s.Machines) == 0 {
		return
	}
	rows := [][]cell{header("MACHINE", "ADDRESS", "AGENT", "#CPU", "#MEMORY", "#IN/S", "#OUT/S", "")}
	for i := range s.Machines {
		m := &s.Machines[i]
		state, figures, note := contactCells(s.At, m.Contact)
		row, load := []cell{{text: m.Name, style: bold}, {text: m.Addresses[0].String()}, state}, [4]string{"-", "-", "-", "-"}
		if m.Name == row[1].text {
			row[0] = cell{text: "-"}
		}
		if u := m.Usage; u != nil {
			load = [4]string{fmt.Sprintf("%.0f%%", 100*u.Busy()), fmt.Sprintf("%.0f%%", 100*u.Memory()), bytesText(u.Received), bytesText(u.Sent)}
		}
		for _, text := range load {
			row = append(row, cell{text: text, style: figures, right: true})
		}
		rows = append(rows, append(row, note))
	}
	out.gap()
	out.table(rows, 1)
}

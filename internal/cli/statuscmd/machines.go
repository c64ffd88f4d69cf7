package statuscmd

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/trust"
)

// newMachinesCommand returns `drover machines`, which shows the real servers' load and the other directors, as this
// director sees them.
func newMachinesCommand(env *ui.Env) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "machines",
		Short: "Show the load of the real servers, and the other directors",
		Long: `Show what the agents of the real servers, and the other directors, have told
this director. To set that up, begin with "drover machines key".`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			s, err := local.DirectorStatus(cmd.Context())
			if err != nil {
				return err
			}

			for _, part := range s.Parts {
				if part.Name == "machines" && part.Error != "" {
					return errors.New(part.Error)
				}
			}

			if asJSON {
				return ui.WriteJSON(env.Stdout, map[string]any{
					"machines":  append([]status.Machine{}, s.Machines...),
					"directors": append([]status.Peer{}, s.Peers...),
				})
			}

			out := &ui.Screen{Printer: ui.NewPrinter(env)}
			showPeers(out, s)
			showMachines(out, s)

			if !out.Begun {
				out.Line(ui.Cell{Text: `This director asks no other machine. To set that up, run "drover machines key".`})
			}

			return out.Err
		},
	}

	cmd.AddCommand(newMachinesKey(env))
	return ui.WithJSONFlag(cmd, &asJSON)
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
func newMachinesKey(env *ui.Env) *cobra.Command {
	return &cobra.Command{
		Use:   "key [FOLDER]",
		Short: "Make the key by which directors and agents know each other",
		Long: `Make the cluster's key: director.key for the directors, and agent.key for the
real servers. FOLDER is ` + trust.Folder + ` by default. Run this once, on one director.
It never replaces a key, and it can make a lost agent.key again.`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 || len(args) == 1 && args[0] == "" {
				return usage.Errorf("expected one FOLDER, or none for %s", trust.Folder)
			}
			return nil
		},
		RunE: func(_ *cobra.Command, args []string) error {
			folder := trust.Folder
			result := "The key exists already, and stays."

			if len(args) == 1 {
				folder = args[0]
			}

			if fresh, err := trust.MakeKeys(folder); err != nil {
				return err
			} else if fresh {
				result = "Made a new key."
			}

			return ui.NewPrinter(env).Printf(keyAdvice, result, filepath.Join(folder, trust.Director.FileName()),
				filepath.Join(folder, trust.Agent.FileName()))
		},
	}
}

// contactCells returns the table cells that say whether another machine answers this director: its
// state and, if it does not answer, a note with the error and the age of its last report. figures
// is the style for that report's numbers.
func contactCells(now time.Time, c status.Contact) (state ui.Cell, figures ui.Style, note ui.Cell) {
	if c.State == status.Answers {
		return ui.Cell{Text: string(c.State), Style: ui.Green}, ui.Plain, ui.Cell{}
	}

	note = ui.Cell{Text: c.Error, Style: ui.Yellow}
	if !c.LastSeen.IsZero() {
		note.Text = "as of " + human.Ago(now, c.LastSeen) + "; " + c.Error
	}

	return ui.Cell{Text: string(c.State), Style: ui.Yellow}, ui.Faint, note
}

func showPeers(out *ui.Screen, s *status.Snapshot) {
	if len(s.Peers) == 0 {
		return
	}

	rows := [][]ui.Cell{ui.Header("DIRECTOR", "ADDRESS", "STATE", "VRRP", "")}
	for _, p := range s.Peers {
		var routers []string
		for _, r := range p.VRRP {
			routers = append(routers, r.Name+" "+r.State)
		}

		state, figures, note := contactCells(s.At, p.Contact)
		rows = append(rows, []ui.Cell{
			{Text: p.Name, Style: ui.Bold},
			{Text: p.Address.String()},
			state,
			{Text: strings.Join(routers, ", "), Style: figures},
			note,
		})
	}

	out.Gap()
	out.Table(rows, 2)
}

func showMachines(out *ui.Screen, s *status.Snapshot) {
	if len(s.Machines) == 0 {
		return
	}

	rows := [][]ui.Cell{ui.Header("MACHINE", "ADDRESS", "AGENT", "#CPU", "#MEMORY", "#IN/S", "#OUT/S", "")}
	for i := range s.Machines {
		m := &s.Machines[i]
		state, figures, note := contactCells(s.At, m.Contact)
		row := []ui.Cell{{Text: m.Name, Style: ui.Bold}, {Text: m.Addresses[0].String()}, state}
		load := [4]string{"-", "-", "-", "-"}

		if m.Name == row[1].Text {
			row[0] = ui.Cell{Text: "-"}
		}

		if u := m.Usage; u != nil {
			load = [4]string{
				fmt.Sprintf("%.0f%%", 100*u.Busy()),
				fmt.Sprintf("%.0f%%", 100*u.Memory()),
				human.Bytes(u.Received),
				human.Bytes(u.Sent),
			}
		}

		for _, text := range load {
			row = append(row, ui.Cell{Text: text, Style: figures, Right: true})
		}

		rows = append(rows, append(row, note))
	}

	out.Gap()
	out.Table(rows, 1)
}

package failovercmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// awaitDrained reads the state, beginning with b, until no FULLNAT connection needs the director.
// It prints each new count.
func awaitDrained(
	ctx context.Context,
	progress io.Writer,
	b *status.BGP,
	read func() (*status.BGP, error),
) (*status.BGP, error) {
	for said := ""; b.Draining; {
		if text := drainProgress(b); text != said {
			said = text
			fmt.Fprintln(progress, text)
		}

		err := sleep.For(ctx, time.Second)
		if err == nil {
			b, err = read()
		}
		if err != nil {
			return nil, fmt.Errorf("the drain is not complete: %w", err)
		}
	}

	if b.Drain == nil {
		return nil, errors.New("the director was resumed")
	}

	return b, nil
}

func drainProgress(b *status.BGP) string {
	if b.Left == nil {
		return "FULLNAT connections that still need it: not counted yet"
	}
	return fmt.Sprintf("FULLNAT connections that still need it: %d", *b.Left)
}

// localRows joins consecutive local addresses with the same state into one row.
func localRows(all []status.BGPLocal) [][]ui.Cell {
	rows := [][]ui.Cell{ui.Header("LOCAL ADDRESS", "ROUTE", "")}
	for len(all) > 0 {
		first := all[0]
		n := 1
		for n < len(all) && sharesRow(all[n-1], all[n]) {
			n++
		}

		name := first.Address.String()
		route := ui.Cell{Text: "withdrawn", Style: ui.Red}

		if n > 1 {
			name += fmt.Sprintf(" and %d more", n-1)
		}
		if first.Announced {
			route = ui.Cell{Text: "announced", Style: ui.Green}
		}

		rows = append(rows, []ui.Cell{{Text: name, Style: ui.Bold}, route, {Text: problem.OneLine(first.Reason)}})
		all = all[n:]
	}

	return rows
}

// sharesRow reports whether b has the address after a's, and the same state.
func sharesRow(a, b status.BGPLocal) bool {
	return b.Address == a.Address.Next() && b.Announced == a.Announced && b.Reason == a.Reason
}

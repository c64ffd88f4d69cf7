package firewall

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/text/input"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// plainName matches the table names that are safe to put into an nft command.
var plainName = lazy.Compile(`^[\w./-]+$`)

func (d *dump) readNFT(ctx context.Context) (err error) {
	if !installed("nft") {
		for _, t := range nftTables() {
			if !d.shows(t) {
				return fmt.Errorf("can't read the nftables table %s: install nftables", t.name)
			}
		}
		return nil
	}

	if d.outline, err = run(ctx, "nft", "--handle", "--terse", "list", "ruleset"); err != nil {
		return err
	}

	tables, dormant := outlineTables(d.outline)
	if !dormant && len(tables) > 0 {
		return d.addJSON(ctx, "ruleset")
	}

	// nft 1.0.6 prints freed memory for a dormant table's flags, which can break off its JSON.
	for _, t := range tables {
		if !plainName.MatchString(t.table) {
			return fmt.Errorf("nft: can't list the table %q by its name", clip(t.table))
		}
		if err := d.addJSON(ctx, "table", t.family, t.table); err != nil {
			return err
		}
	}

	return nil
}

// addJSON appends the output of "nft --json list WHAT".
func (d *dump) addJSON(ctx context.Context, what ...string) error {
	text, err := run(ctx, "nft", append([]string{"--json", "list"}, what...)...)
	switch {
	case err != nil:
		return err
	case strings.TrimSpace(text) == "":
		return errors.New("nft can't print the ruleset as JSON")
	case len(d.nft)+len(text) > maxDump:
		return fmt.Errorf("output of nft: %w", &input.TooLargeError{Limit: maxDump})
	}

	d.nft += text
	return nil
}

// shows reports whether iptables-save has printed an nftables table, or the table does not matter.
func (d *dump) shows(t nftTable) bool {
	return t.name == ownTable || slices.ContainsFunc(d.iptables, func(d iptablesDump) bool {
		return d.usesNFT() && d.has(t.family, t.name)
	})
}

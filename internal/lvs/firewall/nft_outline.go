package firewall

import (
	"strconv"
	"strings"
)

// This file reads the outline, which "nft --handle --terse list ruleset" prints.

// An nftHandle identifies a rule.
type nftHandle struct {
	table  nftName
	handle int
}

// tableOf parses the line that begins a table.
func tableOf(line string) (table nftName, ok bool) {
	if !strings.HasPrefix(line, "table ") {
		return table, false
	}
	family, rest, _ := strings.Cut(line[len("table "):], " ")
	name, _, ok := strings.Cut(rest, " {")
	return nftName{family, strings.Trim(name, `"`), ""}, ok
}

// outlineTables returns the tables that are in force, and reports whether there are dormant ones too.
func outlineTables(outline string) (tables []nftName, dormant bool) {
	open := false // the last table may still turn out to be dormant
	for line := range strings.Lines(outline) {
		if table, ok := tableOf(line); ok && len(tables) <= maxRules {
			tables = append(tables, table)
			open = true
		} else if open && strings.HasPrefix(line, "\tflags ") && strings.Contains(line, "dormant") {
			tables = tables[:len(tables)-1]
			open = false
			dormant = true
		}
	}

	return tables, dormant
}

// ruleTexts returns the rules as users write them.
func ruleTexts(outline string) map[nftHandle]string {
	texts := map[nftHandle]string{}
	var table nftName
	for line := range strings.Lines(outline) {
		if t, ok := tableOf(line); ok {
			table = t
		} else if rule, handle, found := strings.CutLast(line, " # handle "); found && len(texts) < 2*maxRules {
			text := strings.TrimSpace(rule) // only "}" for a rule of several lines
			if n, err := strconv.Atoi(strings.TrimSpace(handle)); err == nil && text != "}" {
				texts[nftHandle{table, n}] = text
			}
		}
	}

	return texts
}

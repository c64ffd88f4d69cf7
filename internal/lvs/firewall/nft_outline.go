package firewall

import (
	"strconv"
	"strings"
)

// An nftOutline holds what nft's JSON lacks: the rules as users write them, and the dormant tables. nft 1.0.6 prints
// garbage for a table's flags in JSON.
type nftOutline struct {
	text    map[nftHandle]string
	dormant map[nftName]bool
}

type nftHandle struct {
	family, table string
	handle        int
}

// parseOutline parses the output of "nft --handle --terse list ruleset".
func parseOutline(text string) nftOutline {
	o := nftOutline{map[nftHandle]string{}, map[nftName]bool{}}
	var table nftName
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, "table ") {
			if words := strings.SplitN(line, " ", 4); len(words) == 4 {
				table = nftName{words[1], strings.Trim(words[2], `"`), ""}
			}
		} else if strings.HasPrefix(line, "\tflags ") && strings.Contains(line, "dormant") && len(o.dormant) < maxRules {
			o.dormant[table] = true
		} else if i := strings.LastIndex(line, " # handle "); i >= 0 && len(o.text) < 2*maxRules {
			if n, err := strconv.Atoi(strings.TrimSpace(line[i+len(" # handle "):])); err == nil {
				o.text[nftHandle{table.family, table.table, n}] = strings.TrimSpace(line[:i])
			}
		}
	}
	return o
}

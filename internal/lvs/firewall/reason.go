package firewall

import (
	"strings"

	"github.com/drover-lvs/drover/internal/lvs"
)

// maxReasons is how many different reason texts the access rules of one firewall import may have.
// The data path can store about four times as many.
const maxReasons = 1000

// shortenReasons cuts each access rule's Reason to lvs.MaxReason bytes. The Reason names the
// netfilter chain and rule number that the rule came from. If there are more than maxReasons
// different texts, it drops the rule numbers.
func shortenReasons(rules []lvs.AccessRule) {
	seen := map[string]bool{}
	for _, r := range rules {
		seen[r.Reason] = true
	}

	for i := range rules {
		chain, number, found := strings.Cut(rules[i].Reason, " rule ")
		if found && len(seen) <= maxReasons {
			number = " rule " + number
		} else {
			number = ""
		}

		if len(chain)+len(number) > lvs.MaxReason {
			chain = chain[:lvs.MaxReason-len(number)-3] + "..."
		}

		rules[i].Reason = strings.ReplaceAll(chain, `"`, "'") + number // a saved reason is in quotation marks
	}
}

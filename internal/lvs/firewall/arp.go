package firewall

import (
	"context"
	"net/netip"
	"os"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

// ARPRules are the rules of arptables, or of nftables' arp family, that hide an address from the neighbours.
type ARPRules []arpRule

type arpRule struct {
	addresses netip.Prefix
	device    string // "" for all
	outgoing  bool   // it drops or rewrites what the host sends; otherwise it drops requests
}

// Hide reports whether the rules keep a device from answering requests for an address, and from naming it in its own.
func (rules ARPRules) Hide(addr netip.Addr, device string) (answers, requests bool) {
	for _, r := range rules {
		if r.addresses.Contains(addr) && (r.device == "" || r.device == device) {
			answers = true
			requests = requests || r.outgoing
		}
	}

	return answers, requests
}

// ReadARP returns the ARP rules of the calling thread's network namespace. It leaves out the rules
// that it can't read or understand, so an address may be hidden although the result does not say
// so. Without ARP tables it runs no program.
func ReadARP(ctx context.Context) (rules ARPRules) {
	output := func(name string, args ...string) string {
		text, _ := run(ctx, name, args...) // without the program, the rules stay unknown
		return text
	}

	if legacy, _ := os.ReadFile("/proc/thread-self/net/arp_tables_names"); len(legacy) > 0 {
		if installed("arptables-legacy-save") {
			rules = parseARP(output("arptables-legacy-save"))
		} else {
			rules = parseARP(output("arptables-save"))
		}
	}

	switch {
	case nftUnloaded() || !slices.ContainsFunc(allNFTTables(), func(t nftTable) bool { return t.arp }):
		return rules
	case installed("nft"):
		return append(rules, parseARP(output("nft", "list", "ruleset", "arp"))...)
	}

	return append(rules, parseARP(output("arptables-nft-save"))...)
}

var (
	// arpNoise matches the parts of a rule that don't limit it for requests on Ethernet.
	arpNoise = lazy.Compile(`arp (htype 1|hlen 6|plen 4|ptype ip)\b|counter packets \d+ bytes \d+|comment "[^"]*"|--h-length 6|--h-type (1|Ethernet)\b|-[io] any\b`)
	// arpParts match the parts that parseARPRule understands, as nft and arptables-save print them.
	arpDevice  = lazy.Compile(`(?:[io]ifname|[io]if|-[io]) "?([\w.-]+)"?`)
	arpTarget  = lazy.Compile(`(?:arp daddr ip|-d) ([\d./]+|\{[\d./, ]+\})`)
	arpSender  = lazy.Compile(`(?:arp saddr ip|-s) ([\d./]+|\{[\d./, ]+\})`)
	arpRequest = lazy.Compile(`arp operation request|--opcode (1|Request)\b`)
	arpDrop    = lazy.Compile(`^(drop|-j DROP)$`)
	// nft does not show what the target mangle changes.
	arpRewrite = lazy.Compile(`^(arp saddr ip set [\d.]+( accept)?|xt target "?mangle"?|-j mangle --mangle-ip-s [\d.]+)$`)
	arpAccept  = lazy.Compile(`\b(accept|return|jump|goto|ACCEPT|RETURN)\b`)
)

// parseARP parses the output of "nft list ruleset arp" or arptables-save. It reads the base chains,
// each up to the first other rule that may let a packet pass.
func parseARP(text string) (rules ARPRules) {
	hook := ""
	dormant := false
	passed := map[string]bool{}
	for line := range strings.Lines(text) {
		switch words := strings.Fields(line); {
		case len(words) < 2:
			continue
		case words[0] == "table" || words[0] == "flags":
			dormant = strings.Contains(words[1], "dormant")
			continue
		case words[0] == "chain":
			hook = ""
			passed = map[string]bool{}
			continue
		case words[0] == "type" && len(words) > 3:
			hook = words[3]
			continue
		case words[0] == "-A":
			hook = strings.ToLower(words[1])
			line = strings.Join(words[2:], " ")
		case strings.HasPrefix(words[0], ":"):
			continue
		}

		if dormant || passed[hook] || hook != "input" && hook != "output" {
			continue
		}

		found := parseARPRule(line, hook == "output")
		rules = append(rules, found...)
		passed[hook] = found == nil && arpAccept.MatchString(line)
	}

	return rules
}

// parseARPRule returns a rule for each address that a line hides, or nil if the line has any other condition.
func parseARPRule(line string, outgoing bool) (rules ARPRules) {
	take := func(part *lazy.Regexp) string {
		match := part.FindStringSubmatch(line)
		if match == nil {
			return ""
		}
		line = strings.Replace(line, match[0], "", 1)
		return match[1]
	}

	line = arpNoise.ReplaceAllString(line, "")
	device := take(arpDevice)

	address := arpSender
	if !outgoing {
		address = arpTarget
		line = arpRequest.ReplaceAllString(line, "")
	}

	list := take(address)
	action := strings.Join(strings.Fields(line), " ")
	if !arpDrop.MatchString(action) && (!outgoing || !arpRewrite.MatchString(action)) {
		return nil
	}

	for word := range strings.FieldsFuncSeq(list, func(r rune) bool { return strings.ContainsRune("{}, ", r) }) {
		if !strings.Contains(word, "/") {
			word += "/32"
		}
		if prefix, err := netip.ParsePrefix(word); err == nil {
			rules = append(rules, arpRule{prefix, device, outgoing})
		}
	}

	return rules
}

package firewall

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

const readTimeout = 30 * time.Second // for all programs together

// A dump holds what the programs printed.
type dump struct {
	iptables []iptablesDump
	ipsets   string
	nft      string // JSON, without dormant tables
	outline  string // the same as text, with dormant tables; empty if nft is not installed
}

// Read returns the ruleset of the calling thread's network namespace. It runs nft, both variants of iptables-save and
// ipset, and skips the programs that are not installed. It fails if there are rules that these programs don't show.
func Read(ctx context.Context) (*Ruleset, error) {
	d, err := readDump(ctx)
	if err != nil {
		return nil, err
	}
	return d.parse()
}

func readDump(ctx context.Context) (*dump, error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()

	var d dump
	if err := errors.Join(d.readIPTables(ctx, "iptables", lvs.IPv4), d.readIPTables(ctx, "ip6tables", lvs.IPv6)); err != nil {
		return nil, err
	}

	usesSets := slices.ContainsFunc(d.iptables, func(d iptablesDump) bool {
		return strings.Contains(d.text, " --match-set ")
	})
	if usesSets && installed("ipset") {
		text, err := run(ctx, "ipset", "save")
		if err != nil {
			return nil, err
		}
		d.ipsets = text
	}

	if nftUnloaded() {
		return &d, nil
	}

	return &d, d.readNFT(ctx)
}

func (d *dump) readIPTables(ctx context.Context, prefix string, family lvs.Family) error {
	legacy, _ := os.ReadFile(legacyTables[family]) // missing unless the kernel's module is loaded
	programs := []string{prefix + "-nft", prefix + "-legacy"}
	if !installed(programs[0]+"-save") && !installed(programs[1]+"-save") {
		programs = []string{prefix}
	}

	if nftUnloaded() { // the last program may be the legacy variant
		programs = programs[len(programs)-1:]
		if len(legacy) == 0 {
			return nil
		}
	}

	for _, program := range programs {
		if !installed(program + "-save") {
			continue
		}

		text, err := run(ctx, program+"-save")
		if err != nil {
			return err
		}

		d.iptables = append(d.iptables, iptablesDump{program, family, text})
	}

	for table := range strings.FieldsSeq(string(legacy)) {
		if !slices.ContainsFunc(d.iptables, func(d iptablesDump) bool { return !d.usesNFT() && d.has(family, table) }) {
			return fmt.Errorf("can't read the legacy table %s: install %s-legacy-save", table, prefix)
		}
	}

	return nil
}

// legacyTables names the files in which the kernel lists the tables of iptables-legacy.
var legacyTables = map[lvs.Family]string{
	lvs.IPv4: "/proc/thread-self/net/ip_tables_names",
	lvs.IPv6: "/proc/thread-self/net/ip6_tables_names",
}

// has reports whether the dump has a table.
func (d iptablesDump) has(family lvs.Family, table string) bool {
	return d.family == family && strings.Contains(d.text, "\n*"+table+"\n")
}

// usesNFT reports whether the dump is of nftables' tables.
func (d iptablesDump) usesNFT() bool {
	return strings.HasSuffix(d.program, "-nft") || strings.Contains(d.text[:min(len(d.text), maxText)], "(nf_tables)")
}

func (d *dump) parse() (*Ruleset, error) {
	left := budget(maxValues)
	sets, err := parseIPSets(d.ipsets, d.iptables, &left)
	if err != nil {
		return nil, fmt.Errorf("ipset: %w", err)
	}

	hasNFT := d.outline != "" || d.nft != ""
	var chains []*chain
	var twins []*iptablesChains
	for _, text := range d.iptables {
		parsed, err := text.parse(sets, &left)
		switch {
		case err != nil:
			return nil, err
		case hasNFT && text.usesNFT():
			twins = append(twins, parsed)
		case parsed.hidden != "":
			return nil, fmt.Errorf("%s can't show the table %s: install nftables", text.program, clip(parsed.hidden))
		default:
			chains = append(chains, parsed.all...)
		}
	}

	if hasNFT {
		parsed, err := parseNFT(d.nft, ruleTexts(d.outline), twins, &left)
		if err != nil {
			return nil, fmt.Errorf("nft: %w", err)
		}
		chains = append(chains, parsed...)
	}

	return newRuleset(chains), nil
}

package firewall

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/text/input"
)

const readTimeout = 30 * time.Second // for all programs together

// A dump holds what the programs printed.
type dump struct {
	iptables []iptablesDump
	ipsets   string
	nft      string // empty if nft is not installed
	outline  string
}

// Read returns the ruleset of the calling thread's network namespace. It runs nft, both variants of iptables-save and
// ipset, and skips those that are not installed. It fails if there are rules that these programs don't show.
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
	usesSets := slices.ContainsFunc(d.iptables, func(d iptablesDump) bool { return strings.Contains(d.text, " --match-set ") })
	if usesSets && installed("ipset") {
		text, err := run(ctx, "ipset", "save")
		if err != nil {
			return nil, err
		}
		d.ipsets = text
	}
	return &d, d.readNFT(ctx)
}

func (d *dump) readIPTables(ctx context.Context, prefix string, family lvs.Family) error {
	programs := []string{prefix + "-nft", prefix + "-legacy"}
	if !installed(programs[0]+"-save") && !installed(programs[1]+"-save") {
		programs = []string{prefix}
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
	return nil
}

func (d *dump) readNFT(ctx context.Context) (err error) {
	tables := nftTables()
	if !installed("nft") {
		for _, t := range tables {
			if !d.shows(t) {
				return fmt.Errorf("can't read the nftables table %s: install nftables", t.name)
			}
		}
		return nil
	}
	if d.nft, err = run(ctx, "nft", "--json", "list", "ruleset"); err != nil {
		return err
	}
	if strings.TrimSpace(d.nft) == "" && len(tables) > 0 {
		return errors.New("nft can't print the ruleset as JSON")
	}
	d.outline, err = run(ctx, "nft", "--handle", "--terse", "list", "ruleset")
	return err
}

// shows reports whether iptables-save has printed an nftables table, or the table does not matter.
func (d *dump) shows(t nftTable) bool {
	return t.name == ownTable || slices.ContainsFunc(d.iptables, func(d iptablesDump) bool {
		return d.usesNFT() && d.family == t.family && strings.Contains(d.text, "\n*"+t.name+"\n")
	})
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
	hasNFT := strings.TrimSpace(d.nft) != ""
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
		parsed, err := parseNFT(d.nft, parseOutline(d.outline), twins, &left)
		if err != nil {
			return nil, fmt.Errorf("nft: %w", err)
		}
		chains = append(chains, parsed...)
	}
	return newRuleset(chains), nil
}

func installed(name string) bool {
	_, err := exec.LookPath(name)
	return err == nil
}

// run returns a program's output. It kills a program that prints more than maxDump bytes.
func run(ctx context.Context, name string, args ...string) (string, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	cmd := exec.CommandContext(ctx, name, args...)
	var stderr firstBytes
	cmd.Stderr, cmd.WaitDelay = &stderr, time.Second
	stdout, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return "", fmt.Errorf("%s: %w", name, err)
	}
	text, err := input.ReadAll(stdout, maxDump)
	if err != nil {
		cancel()
		_ = cmd.Wait() // it was killed
		return "", fmt.Errorf("output of %s: %w", name, err)
	}
	if err := cmd.Wait(); err != nil {
		return "", fmt.Errorf("%s: %w: %s", name, err, bytes.TrimSpace(stderr))
	}
	return text, nil
}

// firstBytes is a writer that keeps the first maxText bytes.
type firstBytes []byte

func (b *firstBytes) Write(p []byte) (int, error) {
	*b = append(*b, p[:min(len(p), maxText-len(*b))]...)
	return len(p), nil
}

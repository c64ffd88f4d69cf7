package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lvs/firewall"
)

// openOrLoad opens the data path for writing, and loads it first if needed.
func openOrLoad(stderr io.Writer) (active.Table, error) {
	table, err := active.Open(true)
	if !errors.Is(err, datapath.ErrNotLoaded) {
		return table, err
	}

	if _, err := Load(stderr, datapath.Options{}); err != nil {
		return nil, err
	}

	return active.Open(true)
}

// Load loads the data path for a command that needs it, and says so on stderr.
func Load(stderr io.Writer, o datapath.Options) (*datapath.Loaded, error) {
	c, err := active.Choose(active.Preference{})
	if err != nil {
		return nil, err
	}
	return LoadChosen(stderr, c, o)
}

// LoadChosen is Load for a data path that the caller has chosen.
func LoadChosen(stderr io.Writer, c active.Choice, o datapath.Options) (*datapath.Loaded, error) {
	loaded, err := active.Load(c, o)
	if errors.Is(err, pins.ErrNoInterface) { // it names a flag that ipvsadm does not have
		return nil, errors.New("no interface is up with a global address: give one an address, " +
			`or first run "drover datapath load --interface NAME"`)
	}
	if err != nil {
		return nil, err
	}

	for _, warning := range loaded.Warnings {
		fmt.Fprintf(stderr, "drover: warning: %s\n", warning)
	}

	if loaded.Instead != "" {
		fmt.Fprintf(stderr, "drover: the data path is %s\n", loaded.Instead)
	} else if !loaded.Already {
		fmt.Fprintf(stderr, "drover: data path loaded on %s\n",
			cmp.Or(InterfaceNames(loaded.Interfaces), "no interface"))
		WarnBypassed(context.Background(), stderr)
	}

	return loaded, nil
}

// InterfaceNames formats interfaces as "eth0 (XDP), eth1 (TC)".
func InterfaceNames(interfaces []datapath.Interface) string {
	var names []string
	for _, i := range interfaces {
		names = append(names, fmt.Sprintf("%s (%s)", i.Name, strings.ToUpper(string(i.Hook))))
	}
	return strings.Join(names, ", ")
}

// WarnedRules is the most rules that a warning lists.
const WarnedRules = 20

// WarnBypassed warns about netfilter rules that don't apply to the packets that the data path forwards.
func WarnBypassed(ctx context.Context, out io.Writer) {
	ruleset, err := firewall.Read(ctx)
	if err != nil {
		fmt.Fprintf(out, "drover: warning: can't read netfilter's rules, which do not apply to forwarded packets: %v\n", err)
		return
	}

	found := ruleset.Bypassed()
	for i, b := range found.List {
		if i == WarnedRules {
			fmt.Fprintf(out, "drover: warning: and %d more\n", found.Count-WarnedRules)
			return
		}
		fmt.Fprintf(out, "drover: warning: does not apply to forwarded packets: %s: %s: %s\n",
			b.Name(), b.Text, b.Reason)
	}
}

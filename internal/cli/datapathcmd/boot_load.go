package datapathcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/pflag"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/datapath/rules"
)

// A bootLoader runs the lines "datapath load" of a saved file. Nobody is there at boot to correct a line,
// so it loads all that it can.
type bootLoader struct {
	env      *ui.Env
	loaded   *datapath.Loaded     // the result of the last load that worked
	unhooked map[string]pins.Hook // the interfaces to await, with the hooks that they asked for
	failures []error
}

// loadAtBoot runs the lines, and returns an error for each part of them that failed.
func loadAtBoot(ctx context.Context, env *ui.Env, saved *rules.Saved) error {
	b := bootLoader{env: env, unhooked: map[string]pins.Hook{}}
	for _, name := range saved.MissingInterfaces() { // a rule may name only an interface that exists or is awaited
		b.unhooked[name] = ""
	}

	for _, line := range saved.Boot.Load {
		if err := b.runLine(line); err != nil {
			b.failures = append(b.failures, fmt.Errorf("%s: %w", strings.Join(line, " "), err))
		}
	}

	hasHooks := b.loaded != nil && b.loaded.Instead == ""
	if hasHooks && len(b.unhooked) > 0 { // last, because each later load would try them again, and fail
		b.failures = append(b.failures, datapath.Expect(b.unhooked))
	}
	if b.loaded != nil {
		b.loaded.Already = false
		b.failures = append(b.failures, reportLoaded(ctx, env, b.loaded))
	}
	return errors.Join(b.failures...)
}

func (b *bootLoader) runLine(words []string) error {
	var flags loadFlags
	set := pflag.NewFlagSet("load", pflag.ContinueOnError)
	set.SetOutput(io.Discard)
	flags.addTo(set)
	if err := set.Parse(words[2:]); err != nil {
		return err
	}
	if set.NArg() > 0 {
		return fmt.Errorf("%q: expected a flag", set.Arg(0))
	}

	options, err := flags.options()
	if err != nil {
		return err
	}

	err = b.load(flags.kind, options)
	if err == nil || len(options.Interfaces) == 0 {
		return err
	}
	return b.loadInSteps(flags.kind, options)
}

// loadInSteps loads the data path, and then attaches one interface at a time.
func (b *bootLoader) loadInSteps(kind KindFlag, options datapath.Options) error {
	bare := datapath.Options{Interfaces: []string{pins.Loopback.Name}, Connections: options.Connections, VLANXDP: options.VLANXDP}
	if refusal := b.load(kind, bare); refusal != nil {
		bare.Connections = 0
		if options.Connections == 0 || b.load(kind, bare) != nil {
			return refusal
		}
		b.failures = append(b.failures, fmt.Errorf("--connections %d is left out: %w", options.Connections, refusal))
	}

	for _, name := range options.Interfaces {
		err := b.load(kind, datapath.Options{Interfaces: []string{name}, Hook: options.Hook})
		if err != nil {
			b.unhooked[name] = options.Hook
			b.failures = append(b.failures, fmt.Errorf("%s did not get its saved hook: %w", name, err))
		}
	}
	return nil
}

func (b *bootLoader) load(kind KindFlag, options datapath.Options) error {
	options.Await = true
	loaded, err := loadDatapath(b.env, kind, options)
	if err == nil {
		b.loaded = loaded
	}
	return err
}

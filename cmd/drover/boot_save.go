package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/realserver"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/director"
	"github.com/drover-lvs/drover/internal/director/pools"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// savedFolder holds the files that systemd units restore at boot: director.saved and realserver.saved.
const savedFolder = "/etc/drover"

const (
	directorSaved   = "director.saved"
	realserverSaved = "realserver.saved"
)

const bootHeading = `# What was typed by hand, as "drover save --boot" has kept it for the next boot.
`

// saveForBoot saves the setup that was made by commands, not by configuration files, so that the next boot restores it. It
// writes one file if this machine has a data path, and one if it is set up as a real server.
func saveForBoot(ctx context.Context, env *environment) error {
	typed, err := directorForBoot(ctx, env)
	if err != nil {
		return err
	}
	server, err := realserverForBoot()
	if err != nil {
		return err
	}
	if typed == nil && server == nil {
		fmt.Fprintln(env.stderr, "drover: there is no data path here, and no real server: nothing is restored at boot")
	}
	return errors.Join(writeBootFile(env, directorSaved, typed), writeBootFile(env, realserverSaved, server))
}

// writeBootFile replaces a file in savedFolder atomically. A nil text removes the file.
func writeBootFile(env *environment, name string, text []byte) error {
	folder := savedFolder
	if set := env.getenv("CONFIGURATION_DIRECTORY"); set != "" {
		folder = set
	}
	path := filepath.Join(folder, name)
	if text == nil {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	if err := atomicfile.Write(path, text, 0o600); err != nil {
		return fmt.Errorf("keep %s: %w", path, err)
	}
	return newPrinter(env).printf("Kept for the next boot: %s\n", path)
}

// directorForBoot returns the commands that recreate the data path, without the services and VIPs that the director
// manages. It returns nil if no data path is loaded.
func directorForBoot(ctx context.Context, env *environment) ([]byte, error) {
	loaded, err := active.ReadStatus()
	if errors.Is(err, datapath.ErrNotLoaded) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	for _, name := range loaded.Missing {
		fmt.Fprintf(env.stderr, "drover: warning: %s is missing, so it is not saved\n", name)
	}

	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	var routers []netip.Addr
	if snapshot, err := directorSnapshot(ctx); err == nil { // an error means that no director runs
		for _, r := range snapshot.VRRP {
			routers = append(routers, r.Addresses...)
		}
	} else if ctx.Err() != nil {
		return nil, errors.New("the director does not answer, and only it knows which VIPs belong to VRRP: restart it, then save again")
	}
	state, err := director.LastState(env.getenv)
	if err != nil {
		return nil, err
	}
	managed, err := pools.Managed(state)
	if err != nil {
		return nil, err
	}
	text, err := rules.SaveForBoot(loaded, managed, routers)
	return []byte(bootHeading + text), err
}

// realserverForBoot returns the command that sets this real server up again, or nil if the machine is not a real
// server.
func realserverForBoot() ([]byte, error) {
	record, err := realserver.DefaultRecord()
	if err != nil {
		return nil, err
	}
	if _, err := os.Stat(record); errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	cfg, err := realserver.SavedConfig(record)
	if errors.Is(err, realserver.ErrNoSavedConfig) {
		return nil, fmt.Errorf(`%w, as an older version has set it up: type its "drover realserver up" again, and then this`, err)
	}
	if err != nil {
		return nil, err
	}
	return []byte(bootHeading + "\n" + realserverLine(cfg) + "\n"), nil
}

// realserverLine returns the command that results in cfg. Only the names of interfaces can need quotes.
func realserverLine(cfg realserver.Config) string {
	words := realserverWords(cfg)
	for at := 1; at < len(words); at++ {
		if words[at-1] == "--interface" {
			words[at] = shell.Quote(words[at])
		}
	}
	return "realserver up " + strings.Join(words, " ")
}

// realserverWords returns the flags of `drover realserver up` that result in cfg.
func realserverWords(cfg realserver.Config) []string {
	var words []string
	for _, vip := range cfg.VIPs {
		words = append(words, "--vip", vip.String())
	}
	if cfg.Tunnel != "" && cfg.Tunnel != realserver.None {
		words = append(words, "--tunnel", string(cfg.Tunnel))
	}
	if cfg.Hook != "" {
		words = append(words, "--hook="+string(cfg.Hook))
	}
	for _, port := range cfg.Ports {
		words = append(words, "--tunnel-port", fmt.Sprint(port))
	}
	for _, port := range cfg.QuietPorts {
		words = append(words, "--quiet-port", fmt.Sprint(port))
	}
	for _, source := range cfg.Sources {
		words = append(words, "--source", source.String())
	}
	for _, name := range cfg.Interfaces {
		words = append(words, "--interface", rules.InterfaceValue(name))
	}
	switch {
	case cfg.ClampMSS && cfg.MSS > 0:
		words = append(words, fmt.Sprintf("--clamp-mss=%d", cfg.MSS))
	case cfg.ClampMSS:
		words = append(words, "--clamp-mss")
	}
	return words
}

package datapathcmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"time"

	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/realservercmd"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/director"
	"github.com/drover-lvs/drover/internal/director/pools"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

// savedFolder holds the files that systemd units restore at boot: director.saved and realserver.saved.
const savedFolder = "/etc/drover"

const (
	directorSaved   = "director.saved"
	realserverSaved = "realserver.saved"
)

const bootHeading = `# What was typed by hand, as "drover save --boot" has kept it for the next boot.
`

// saveForBoot saves the setup that was made by commands, not by configuration files, so that the
// next boot restores it. It writes one file if this machine has a data path, and one if it is set
// up as a real server.
func saveForBoot(ctx context.Context, env *ui.Env) error {
	typed, err := directorForBoot(ctx, env)
	if err != nil {
		return err
	}

	server, err := realserverForBoot()
	if err != nil {
		return err
	}
	if typed == nil && server == nil {
		fmt.Fprintln(env.Stderr, "drover: there is no data path here, and no real server: nothing is restored at boot")
	}

	return errors.Join(writeBootFile(env, directorSaved, typed), writeBootFile(env, realserverSaved, server))
}

// writeBootFile replaces a file in savedFolder atomically. A nil text removes the file.
func writeBootFile(env *ui.Env, name string, text []byte) error {
	folder := savedFolder
	if set := env.Getenv("CONFIGURATION_DIRECTORY"); set != "" {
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

	return ui.NewPrinter(env).Printf("Kept for the next boot: %s\n", path)
}

// directorForBoot returns the commands that recreate the data path, without the services and VIPs that the director
// manages. It returns nil if no data path is loaded.
func directorForBoot(ctx context.Context, env *ui.Env) ([]byte, error) {
	loaded, err := active.ReadStatus()
	if errors.Is(err, datapath.ErrNotLoaded) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	for _, name := range loaded.Missing {
		fmt.Fprintf(env.Stderr, "drover: warning: %s is missing, so it is not saved\n", name)
	}

	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()

	var routers []netip.Addr
	if snapshot, err := local.DirectorStatus(ctx); err == nil { // an error means that no director runs
		for _, r := range snapshot.VRRP {
			routers = append(routers, r.Addresses...)
		}
	} else if ctx.Err() != nil {
		return nil, errors.New("the director does not answer, and only it knows which VIPs belong to VRRP: restart it, then save again")
	}

	state, err := director.LastState(env.Getenv)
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

// realserverForBoot returns the text of realserver.saved, or nil if the machine is not a real server.
func realserverForBoot() ([]byte, error) {
	line, err := realservercmd.SavedLine()
	if err != nil || line == "" {
		return nil, err
	}
	return []byte(bootHeading + "\n" + line + "\n"), nil
}

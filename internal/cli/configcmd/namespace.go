package configcmd

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/drover-lvs/drover/internal/cli/conffile"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/director"
	"github.com/drover-lvs/drover/internal/director/plan"
	"github.com/drover-lvs/drover/internal/sys/namespace"
)

// checkInNamespace moves a check to the file's net_namespace. It returns nil if the check is where
// the director would run, and otherwise why it can't go there. It stays with a running director of
// this file, which would leave its VIPs behind.
func checkInNamespace(env *ui.Env, c *config.Config, running *director.Running) *plan.Restart {
	name := c.Global.Process.Namespace
	if name == "" || namespace.IsIn(filepath.Join(namespace.Folder, name)) {
		return nil
	}

	r := &plan.Restart{}
	at := syntax.Position{File: c.File, Line: 1}
	isNamespace := func(e parse.NewEffect) bool { return e.Keyword == "net_namespace" }
	if i := slices.IndexFunc(c.NewEffects(), isNamespace); i >= 0 {
		at = c.NewEffects()[i].At
	}

	if running.Reads(c.File) {
		r.Add(plan.Loses, at, "net_namespace",
			"the director would move to the network namespace %s, and give up its VIPs here", name)
		r.Findings = append(r.Findings, c.Changes(running.Version)...)
		return r
	}

	err := errors.New("a pipe can't be read again there")
	if info, _ := os.Stat(c.File); info != nil && info.Mode().IsRegular() {
		err = conffile.EnterNamespace(env, name)
	}

	switch {
	case errors.Is(err, fs.ErrNotExist):
		r.Add(plan.Loses, at, "net_namespace", "the director would not start: %v", err)
	case err != nil:
		r.Add(plan.Flawed, at, "net_namespace", "the file was not held against the namespace %s: %v", name, err)
	}

	return r
}

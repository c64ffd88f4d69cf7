package conffile

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/sys/namespace"
)

// ErrNamespace is wrapped by each error of EnterNamespace.
var ErrNamespace = errors.New("can't enter the network namespace")

// EnterNamespace implements net_namespace: it starts this command again in the named network
// namespace, unless it is there already or name is empty.
func EnterNamespace(env *ui.Env, name string) error {
	if name == "" || !env.MayDropRoot {
		return nil
	}

	if err := namespace.Enter(filepath.Join(namespace.Folder, name)); err != nil {
		return fmt.Errorf(`%w %s: %w; "ip netns list" must show it before the director starts`, ErrNamespace, name, err)
	}

	return nil
}

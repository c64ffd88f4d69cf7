package proxycmd

import (
	"os"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/proxy"
	"github.com/drover-lvs/drover/internal/sys/privsep"
)

// Helper is the process that keeps root for a proxy that has given it up. The program must pass it to privsep.Main.
var Helper = proxy.NewHelper(loadProxy)

// proxyUser reads --user for a proxy that the user with this ID starts.
func proxyUser(name string, uid int) (privsep.User, error) {
	if name == "" {
		return privsep.Nobody, nil
	}

	user, err := privsep.LookupUser(name)
	if err != nil {
		return user, usage.Errorf("--user %v", err)
	}
	if uid != 0 && uid != user.UID {
		return user, usage.Errorf("--user: only root can change the user: start the proxy as root")
	}

	return user, nil
}

// separateProxy starts the helper, if root starts the proxy.
func separateProxy(env *ui.Env, f *proxyFlags, o *proxy.Options) (stop func(), err error) {
	user, err := proxyUser(f.user, os.Geteuid())
	switch {
	case err != nil, os.Geteuid() != 0, !env.MayDropRoot:
	case user.UID == 0:
		o.Log.Warn("The proxy reads requests as root: remove --user")
	default:
		return proxy.Separate(o, Helper, proxySource{o.File, f.id, f.checksOnly, f.listen, f.to}, user)
	}

	return func() {}, err
}

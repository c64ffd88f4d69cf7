package console

import (
	"context"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/console/directory"
	"github.com/drover-lvs/drover/internal/net/control"
)

// These routes are only on a Unix socket in the state folder, for root and the console's own user.
const (
	setupRoute   = "GET /setup"
	resetRoute   = "POST /reset"
	shareRoute   = "POST /share"
	unshareRoute = "POST /unshare"
	checkRoute   = "POST /check-login"
)

func shellSocket(state string) string { return filepath.Join(state, "console.sock") }

func (c *Console) shellRoutes() []control.Route {
	return []control.Route{
		control.Typed(control.Op{Pattern: setupRoute, Role: control.Root},
			func(context.Context, control.None) (SetupInfo, error) { return c.setupInfo(), nil }),
		control.Typed(control.Op{Pattern: resetRoute, Name: "resetPassword", Role: control.Root}, c.reset),
		control.Typed(control.Op{Pattern: shareRoute, Name: "shareAccounts", Role: control.Root}, c.share),
		control.Typed(control.Op{Pattern: unshareRoute, Name: "unshareAccounts", Role: control.Root}, c.unshare),
		control.Typed(control.Op{Pattern: checkRoute, Name: "checkLogin", Role: control.Root, ReadOnly: true, Secret: true}, c.traceLogin),
	}
}

// SetupInfo is what an operator needs to open a new console in a browser: the token that creates
// the first administrator, and the fingerprint of the TLS certificate.
type SetupInfo struct {
	Token       string    `json:"token,omitempty"` // absent once there is a user
	Expires     time.Time `json:"expires,omitzero"`
	Fingerprint string    `json:"fingerprint"`
}

func (c *Console) setupInfo() SetupInfo {
	s := SetupInfo{Fingerprint: c.certificate.fingerprint()}
	if c.store.empty() {
		s.Token, s.Expires = c.setup.current(c.now())
	}
	return s
}

// A Reset gives a user a new random password.
type Reset struct {
	User string `json:"user"`
	TOTP bool   `json:"totp,omitempty"` // also turn two-factor login off
}

func (c *Console) reset(ctx context.Context, in Reset) (string, error) {
	switch users := slices.Sorted(maps.Keys(c.store.read().Users)); {
	case len(users) == 0:
		return "", control.Conflict("there are no users yet: run drover console setup")
	case !slices.Contains(users, in.User):
		return "", control.NotFound("user", "there is no user %.64q: the users are %s",
			in.User, strings.Join(users, ", "))
	}

	password := typedSecret()
	hash, err := c.newPassword(ctx, "", password)
	if err != nil {
		return "", err
	}

	control.Did(ctx, "reset the password of %s", in.User)
	c.limits.forgive(budget{perCode, in.User})

	return password, c.change(ctx, editUser(in.User, func(u *account) error {
		u.Password = hash
		u.rescue = digest(password)
		if in.TOTP {
			u.TOTP = secondFactor{}
		}
		return nil
	}))
}

// A LoginCheck asks for the steps of a login by the directory. Both fields are optional.
type LoginCheck struct {
	User     string `json:"user,omitempty"`
	Password string `json:"password,omitempty"`
}

// traceLogin runs in the console's process, so it meets the same sandbox and file permissions as a real login.
func (c *Console) traceLogin(ctx context.Context, in LoginCheck) ([]directory.Step, error) {
	name, _ := c.memberName(in.User)
	steps := c.directory.Check(ctx, name, in.Password)
	if _, local := c.store.read().Users[name]; local {
		steps = append(steps, directory.Step{
			Name:   "name",
			Detail: "a local user has this name: the directory's user types " + memberPrefix + name,
		})
	}

	if c.store.empty() {
		steps = append(steps, directory.Step{
			Name:  "console",
			Error: "it needs a local administrator first: run drover console setup",
		})
	}

	return steps, nil
}

// A Shell is a client of the local console's Unix socket, for the drover console commands.
type Shell struct{ client *control.Client }

// NewShell returns a Shell for the console with this state folder.
func NewShell(state string) Shell {
	return Shell{control.NewClient(shellSocket(state), errors.New("no console is running: start it with systemctl start drover-console"))}
}

// Setup returns the set-up token and the certificate's fingerprint.
func (s Shell) Setup(ctx context.Context) (info SetupInfo, err error) {
	err = s.client.Call(ctx, setupRoute, nil, &info)
	return info, err
}

// Reset sets a new random password for a user and returns it. The user's sessions end.
func (s Shell) Reset(ctx context.Context, r Reset) (password string, err error) {
	err = s.client.Call(ctx, resetRoute, r, &password)
	return password, err
}

// CheckLogin goes through a login by the directory, and returns each step's result.
func (s Shell) CheckLogin(ctx context.Context, check LoginCheck) (steps []directory.Step, err error) {
	err = s.client.Call(ctx, checkRoute, check, &steps)
	return steps, err
}

// Share merges the console's users and tokens into the cluster's accounts, and returns them all.
func (s Shell) Share(ctx context.Context, r ShareRequest) (list []SharedAccount, err error) {
	err = s.client.Call(ctx, shareRoute, r, &list)
	return list, err
}

// Unshare makes the console keep its own copy of the shared users and tokens.
func (s Shell) Unshare(ctx context.Context) error {
	return s.client.Call(ctx, unshareRoute, control.None{}, new(control.None))
}

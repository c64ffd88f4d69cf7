package mariadb

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/drover-lvs/drover/internal/agent/mariadb/decide"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// InitOptions are the options of drover mariadb init, which sets the local server up as the primary or as a replica.
type InitOptions struct {
	Primary bool // this is the first server
	Yes     bool // change a server that has data
	Clone   bool // save its data in a file, and replace it with that of the primary
	DryRun  bool
	Notify  func(string) // as in Cluster
}

// Init sets the local server up as the primary or as a replica. A server with data stays as it is, unless o.Yes is set.
// If Init fails, it takes its changes back.
func Init(ctx context.Context, config Config, o InitOptions, meter *progress.Meter) (plan Plan, err error) {
	c, err := newCluster(config, meter)
	if err != nil {
		return Plan{}, err
	}
	defer c.Close()
	defer func() { plan.Flavor = c.Flavor() }()

	c.Notify = o.Notify
	c.probe(ctx, c.self)

	if err := c.lockSelf(ctx); err != nil {
		return Plan{}, err
	}

	if o.Primary {
		c.secret, err = readSecret(config.SecretFile)
	} else {
		c.secret, err = c.awaitSecret(ctx)
	}

	founding := errors.Is(err, errNoSecret) && o.Primary
	if founding {
		c.secret = newSecret()
		err = nil
	}
	if err != nil {
		return Plan{}, err
	}

	c.servers.without(c.self).inParallel(func(s *server) { c.probe(ctx, s) })
	if err := c.refuseMixed(); err != nil {
		return Plan{}, err
	}

	plan, err = c.plan(ctx, o, founding)
	if err != nil || o.DryRun || plan.needsConsent && !o.Yes {
		return plan, err
	}

	before, err := c.original(ctx)
	if err != nil {
		return plan, err
	}

	if err := c.carryOut(ctx, &plan, before); err != nil {
		return plan, c.undoInit(context.WithoutCancel(ctx), before, err)
	}

	err = c.dismiss(ctx)
	plan.Done = err == nil
	return plan, err
}

func (c *Cluster) carryOut(ctx context.Context, plan *Plan, before *original) error {
	if p := c.servers.writer(); p != nil && c.self.awaitsGTIDs() && !plan.Clone {
		if err := c.acceptGTIDs(ctx, p); err != nil {
			return err
		}
	}

	if err := c.configure(ctx, plan, before); err != nil {
		return err
	}

	if plan.restored {
		return c.found(ctx)
	}
	if plan.Primary == plan.Server {
		return c.lead(ctx)
	}

	done, err := c.config.lockRejoin(ctx, lockWait)
	if err != nil {
		return err
	}
	defer done()

	j, err := c.join(ctx, plan.Clone)
	unfinished := c.journal().Exists()
	err = c.undoAfter(ctx, err)

	undone := unfinished && c.self.Err == nil && !c.self.Cloning
	plan.Rescued = j.Rescued
	before.replaced = j.replaced && !undone

	return err
}

// configure writes the secret and settings files, restarts the server if its settings change, and creates Drover's
// accounts.
func (c *Cluster) configure(ctx context.Context, plan *Plan, before *original) error {
	if err := os.MkdirAll(filepath.Dir(c.config.SecretFile), 0o755); err != nil {
		return err
	}

	if err := writeText(c.config.SecretFile, 0o600, string(c.secret)+"\n"); err != nil {
		return err
	}

	if err := writeText(c.config.CheckFile(), 0o600, c.secret.password(directorAccount)+"\n"); err != nil {
		return err
	}

	if c.config.SettingsFile == secondOptionFile {
		if err := os.MkdirAll(filepath.Dir(secondOptionFile), 0o755); err != nil {
			return err
		}
	}

	old, _ := os.ReadFile(c.config.SettingsFile) // the first init finds none
	keepsLogs, _ := findKeepOption(string(old))
	if err := writeText(c.config.SettingsFile, 0o644, optionFile(c.self.dialect, plan.settings)+keepsLogs); err != nil {
		return err
	}

	if before.socketOn {
		if err := run(exec.CommandContext(ctx, c.config.Restart[0], "disable", "--now", socketUnit)); err != nil {
			return err
		}
	}

	if len(plan.Changes) > 0 {
		if p := c.servers.writer(); p != nil && c.soleWitness(p) {
			c.notify("Writes wait while %s restarts, because no other replica acknowledges them.", c.self.Name)
		}

		before.restarted = true
		if err := c.restart(ctx); err != nil {
			return err
		}

		now, err := c.self.settingsInForce(ctx)
		if err != nil {
			return err
		}

		if left := changes(now, plan.settings); len(left) > 0 {
			return fmt.Errorf("%s is %q, expected %q: remove the option that overrides %s",
				left[0].Name, left[0].From, left[0].To, c.config.SettingsFile)
		}
	}

	if err := c.checkPort(ctx); err != nil {
		return fmt.Errorf("%w: check skip_networking and the firewall", err)
	}

	return c.self.dialect.createAccounts(ctx, c)
}

// lead makes the local server the first primary. If it is the primary already, lead makes it writable again after a
// restart.
func (c *Cluster) lead(ctx context.Context) error {
	s := c.self
	if s.ClaimsPrimary() {
		c.Close() // locks are taken in order
		c.probeAll(ctx)
		if err := c.lockAll(ctx); err != nil || c.servers.writer() == s {
			return err
		}
		return c.reopen(ctx)
	}

	return c.found(ctx)
}

// found makes the local server the primary of a new cluster.
func (c *Cluster) found(ctx context.Context) error {
	s := c.self
	twoWay := s.Source.Exists()
	if twoWay {
		if err := s.drainSource(ctx); err != nil {
			return err
		}
	}

	if err := s.openAsPrimary(ctx, topology.Alone); err != nil {
		return err
	}

	if err := s.writeLogged(ctx, "create the database drover", createTables); err != nil {
		return err
	}

	if twoWay { // as late as possible, because it can't be undone
		if err := s.detach(ctx); err != nil {
			return err
		}
	}

	return s.claim(ctx, s.Record.Epoch, topology.Alone)
}

// reopen makes the local primary writable again, if that is safe. All usable servers must be locked.
func (c *Cluster) reopen(ctx context.Context) error {
	if c.servers.primary() != c.self {
		return fmt.Errorf("%s is no longer the primary: see drover mariadb status", c.self.Name)
	}

	if err := decide.MayReopen(c.servers.states(), &c.self.State); err != nil {
		return fmt.Errorf("%s stays read-only: %w", c.self.Name, err)
	}

	return c.self.openAsPrimary(ctx, c.self.Record.Alone)
}

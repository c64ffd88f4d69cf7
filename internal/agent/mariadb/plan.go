package mariadb

import (
	"context"
	"fmt"
	"net/netip"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/mariadb/decide"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/flavor"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A Plan is what Init does to the local server.
type Plan struct {
	Server   string   `json:"server"`
	Primary  string   `json:"primary"`
	Changes  []Change `json:"changes,omitempty"` // they need a restart
	Clone    bool     `json:"clone"`             // the server gets a copy of the primary
	Rescued  string   `json:"rescued,omitempty"` // the file with the data that it had before
	Warnings []string `json:"warnings,omitempty"`
	Notes    []string `json:"notes,omitempty"` // what happens to the site's writes meanwhile
	Done     bool     `json:"done"`            // false: nothing was changed

	Flavor flavor.Flavor `json:"flavor"`

	settings     []setting
	needsConsent bool
	restored     bool // the data is from a backup of another cluster
}

// plan works out what Init has to do. founding says that Init has made a new secret, for a new cluster.
func (c *Cluster) plan(ctx context.Context, o InitOptions, founding bool) (Plan, error) {
	s := c.self
	now, err := s.settingsInForce(ctx)
	if err != nil {
		return Plan{}, err
	}

	if err := c.checkVariables(now); err != nil {
		return Plan{}, err
	}

	if err := s.dialect.checkServer(ctx, s, now); err != nil {
		return Plan{}, err
	}

	databases, err := s.Databases(ctx)
	if err != nil {
		return Plan{}, err
	}

	empty := len(databases) == 0 || s.Cloning
	p := Plan{Server: s.Name, Primary: s.Name}
	skipNames := empty

	// A member of a cluster has its secret, and a replica also has a source. A restored data
	// directory has only the record.
	p.restored = founding && s.Record.Epoch > 0 && !s.Source.Exists()
	if o.Primary || c.servers.primary() == s {
		err = c.checkFirst(ctx, p.restored)
	} else {
		p.Primary = c.servers.latest().Name
		p.Clone = empty || o.Clone
		skipNames, err = c.checkReplica(ctx, p.Clone)
	}

	if err != nil {
		return Plan{}, err
	}

	p.settings = c.settings(now, skipNames || now["skip_name_resolve"] == "ON")
	for _, other := range c.servers.usable().without(s) {
		if fmt.Sprint(other.ID) == p.settings[0].value {
			return Plan{}, fmt.Errorf("%s has server_id %d too: give this server another one", other.Name, other.ID)
		}
		if s.UUID != "" && other.UUID == s.UUID {
			return Plan{}, fmt.Errorf("%s has the same server_uuid: delete %sauto.cnf here, and restart MySQL",
				other.Name, now["datadir"])
		}
	}

	p.Changes = changes(now, p.settings)
	if c.config.socketActivated(ctx) || strings.HasPrefix(now["socket"], "Systemd") {
		p.Changes = append(p.Changes, Change{socketUnit, "enabled", "disabled"})
	}

	if len(p.Changes) > 0 && c.servers.writer() == s && !p.restored {
		if err := decide.MayReopen(c.servers.states(), &s.State); err != nil {
			return Plan{}, fmt.Errorf("%s needs a restart for %s, and would stay read-only: %w",
				s.Name, p.Changes[0].Name, err)
		}
	}

	if p.Warnings, err = s.warnings(ctx); err != nil {
		return Plan{}, err
	}

	twoWay := p.Primary == p.Server && s.Source.Exists()
	if twoWay {
		p.Warnings = append(p.Warnings,
			fmt.Sprintf("After init, writes on %s no longer reach %s. Send none there, and run init there next.",
				s.Source.Host, s.Name))
	}

	if skipped := now[s.Spell("slave_skip_errors")]; skipped != "OFF" && p.Primary != p.Server && !p.Clone {
		p.Warnings = append(p.Warnings,
			fmt.Sprintf("With %s=%s, the data of %s may differ from the primary's; --clone replaces it.",
				strings.ReplaceAll(s.Spell("slave_skip_errors"), "_", "-"), skipped, s.Name))
	}

	if s.Anonymous && p.Primary == p.Server && !empty {
		p.Warnings = append(p.Warnings,
			"Init turns GTIDs on. Replicas without them stop receiving until you run init there.")
	}
	if s.awaitsGTIDs() && p.Primary != p.Server && !p.Clone {
		p.Warnings = append(p.Warnings,
			fmt.Sprintf("Without GTIDs, init can't tell whether anything was written on %s itself; --clone replaces its data.", s.Name))
	}
	if p.restored {
		p.Warnings = append(p.Warnings,
			fmt.Sprintf("This data is from a cluster whose primary was %s. Init begins a new cluster with it, "+
				"so make sure that the old one is gone.", s.Record.Name))
	}

	p.needsConsent = !empty && (len(p.Changes) > 0 || p.Clone || twoWay) || p.restored
	p.Notes = c.notes(&p)
	return p, nil
}

// notes returns warnings for the operator on how the planned restart or clone affects the site's writes. There are none
// unless the primary depends on the local server to acknowledge its commits.
func (c *Cluster) notes(plan *Plan) (list []string) {
	p := c.servers.writer()
	if p == nil || p == c.self || !c.lastReplica(p) {
		return nil
	}

	if len(plan.Changes) > 0 {
		list = append(list, fmt.Sprintf("Writes would wait while %s restarts, unless you first run drover mariadb alone.", c.self.Name))
	}
	if plan.Clone {
		list = append(list, fmt.Sprintf("%s would commit alone until %s has caught up.", p.Name, c.self.Name))
	}

	return list
}

func (mariaDB) checkServer(_ context.Context, s *server, now sqlconn.Row) error {
	for name, value := range now {
		filter := strings.HasPrefix(name, "replicate_") &&
			(strings.HasSuffix(name, "_db") || strings.HasSuffix(name, "_table"))
		if filter && value != "" {
			return fmt.Errorf("%s is set: remove it, a replica needs all data to take over", name)
		}
	}

	if now["wsrep_on"] == "ON" {
		return fmt.Errorf("%s is a Galera node: expected a server with ordinary replication, or none", s.Name)
	}

	return nil
}

func (c *Cluster) checkVariables(now sqlconn.Row) error {
	if int(now.Uint("port")) == c.config.AdminPort {
		return fmt.Errorf("admin_port %d is the port for clients: expected another one", c.config.AdminPort)
	}
	return nil
}

// checkFirst returns an error if making the local server the primary would create a second primary.
func (c *Cluster) checkFirst(ctx context.Context, restored bool) error {
	if last := c.servers.latest(); last.Epoch > 0 && c.servers.primary() != c.self && !restored {
		return fmt.Errorf("%s is the primary already: run init without --primary", last.Name)
	}

	if c.self.Source.Exists() {
		if err := c.self.checkTwoWay(ctx); err != nil {
			return err
		}
	}

	for _, s := range c.servers {
		if sqlconn.IsDenied(s.Err) {
			return fmt.Errorf("%s is set up with another secret: copy %s from there, and run init without --primary",
				s.Name, c.config.SecretFile)
		}
	}

	return nil
}

// checkReplica returns an error if the local server can't become a replica of the primary without
// losing data. With willClone, it checks instead that a clone can work. It also returns the
// primary's value of skip_name_resolve.
func (c *Cluster) checkReplica(ctx context.Context, willClone bool) (skipNames bool, err error) {
	s := c.self
	p, err := c.needWriter(ctx)
	if err != nil {
		return false, err
	}

	_, notAddress := netip.ParseAddr(s.Source.Host)
	if !willClone && !s.Usable() && (!s.awaitsGTIDs() || notAddress == nil && !s.Follows(p.Address)) {
		return false, fmt.Errorf("%s has databases, and is not an up-to-date replica of %s: let it catch up, or replace them with --clone",
			s.Name, p.Name)
	}

	if own := s.extraGTIDs(s.sharedHistory(p)); !willClone && len(own) > 0 && s.onlyUpkeep(ctx, p) == nil {
		return false, fmt.Errorf("%s has transactions that %s lacks (%s): --clone saves its data and copies that of %[2]s",
			s.Name, p.Name, own)
	}

	if willClone {
		if _, err := c.checkClone(ctx, p); err != nil {
			return false, err
		}
	}

	r, err := p.One(ctx, "SELECT @@skip_name_resolve skip")
	return r["skip"] == "1", err
}

// A hazard is an unsafe condition that init can only warn about, with a query for the accounts or tables affected.
type hazard struct{ text, query string }

const unsafeTables = `SELECT CONCAT(table_schema, '.', table_name) name
	FROM information_schema.tables WHERE engine NOT IN ('InnoDB', 'MEMORY') AND table_schema ` + session.UserSchemas

var memoryHazard = hazard{"A replica that restarts loses the rows of these MEMORY tables, and then needs a clone; convert them to InnoDB", memoryTables}

func (mariaDB) hazards() []hazard {
	return []hazard{
		{"These accounts can write on replicas; revoke READ_ONLY ADMIN", `SELECT grantee name FROM information_schema.user_privileges
			WHERE privilege_type='READ_ONLY ADMIN' AND grantee NOT RLIKE '^.(root|mysql|drover_admin|debian-sys-maint).@'`},
		{"These tables are not safe in a crash; convert them to InnoDB", unsafeTables},
		memoryHazard,
	}
}

func (s *server) warnings(ctx context.Context) (list []string, err error) {
	logged, err := s.One(ctx, s.Spell("SHOW MASTER STATUS"))
	if err != nil {
		return nil, err
	}
	if logged["Binlog_Do_DB"]+logged["Binlog_Ignore_DB"] != "" {
		return nil, fmt.Errorf("%s has binlog_do_db or binlog_ignore_db: remove it, a replica needs all data to take over", s.Name)
	}

	for _, h := range s.dialect.hazards() {
		names, err := s.Column(ctx, "name", h.query+" LIMIT 10")
		if err != nil {
			return nil, err
		}
		if len(names) > 0 {
			list = append(list, h.text+": "+strings.Join(names, ", "))
		}
	}

	return list, nil
}

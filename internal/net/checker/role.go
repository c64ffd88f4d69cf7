package checker

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/text/input"
)

// A Role makes a MYSQL_CHECK pick the writer or the readers among servers that `drover mariadb` manages.
type Role struct {
	Writer    bool
	MaxLag    time.Duration // a reader leaves its pool above this lag, and returns at half of it
	AdminPort uint16        // the port to use while max_connections is exhausted; 0 means none
	Group     string        // checks of the same group compare their servers
	// MaxWait is how long new connections wait for a primary; nil means DefaultMaxWait.
	MaxWait *time.Duration `json:",omitempty"`
}

// Role returns the MariaDB role, writer or reader, that the check requires of its server, or nil if it requires none.
func (c *Check) Role() *Role {
	if c.Dialog == nil {
		return nil
	}
	return c.Dialog.Role
}

// A roleSample is the replication state that a server reports. It comes from tables that internal/agent/mariadb writes.
type roleSample struct {
	id, primaryID uint32
	epoch         uint64 // grows with each promotion
	writable      bool
	canCommit     bool // a replica acknowledges, or an operator has let it go on alone
	asksHold      bool // a switchover asks that new connections wait
	heartbeat     time.Duration
	isReplica     bool
	sourceID      uint32        // 0 unless both replication threads run
	behind        time.Duration // Seconds_Behind_Master
	differs       bool          // drover mariadb verify has found that its data is wrong
}

// roleProber runs a MYSQL_CHECK that has a Role. It keeps its connection open, because it probes many times a second.
type roleProber struct {
	check  *Check
	groups *roleGroups
	member *roleMember
	db     *sql.DB
	hold   *hold
	holds  bool // Result.Holds of the last probe
}

func (a *roleProber) probe(ctx context.Context) (int, bool, error) {
	query, cancel := context.WithTimeout(ctx, a.check.Timing.Timeout)
	defer cancel()

	serving := a.groups.begin(a.member, cancel)
	sample, err := a.sample(query, serving)
	if err != nil {
		a.disconnect()
		if query.Err() != nil {
			err = fmt.Errorf("no answer in %s", short(a.check.Timing.Timeout))
		}
	}

	a.groups.record(a.member, sample, err)
	a.groups.awaitPeers(ctx, a.member)
	verdict := a.groups.judge(a.member)
	asked := a.hold.update(time.Now(), sample.epoch, verdict == nil && sample.asksHold)
	a.holds = asked || err != nil && serving && a.member.Wait() > 0

	return 0, false, verdict
}

func (a *roleProber) disconnect() {
	if a.db != nil {
		a.db.Close()
		a.db = nil
	}
}

func (a *roleProber) close() {
	a.disconnect()
	a.groups.leave(a.member)
}

// connect logs in to MariaDB at the port that clients use. If max_connections is exhausted, it tries the admin port, if
// one is configured, because a full server is still the primary or a replica.
func (a *roleProber) connect(ctx context.Context) error {
	err := a.login(ctx, a.check)
	if !sqlconn.IsError(err, sqlconn.CodeTooManyConnections) || a.member.AdminPort == 0 {
		return err
	}

	a.disconnect()
	spare := *a.check
	spare.Addr = netip.AddrPortFrom(spare.Addr.Addr(), a.member.AdminPort)

	if second := a.login(ctx, &spare); second != nil {
		return fmt.Errorf("%w; port %d: %w", err, a.member.AdminPort, second)
	}

	return nil
}

func (a *roleProber) login(ctx context.Context, c *Check) (err error) {
	a.db, err = openMySQL(c)
	if err == nil {
		_, err = a.db.ExecContext(ctx, "SET autocommit=1")
	}
	return err
}

func (a *roleProber) sample(ctx context.Context, serving bool) (s roleSample, err error) {
	if a.db == nil {
		if err := a.connect(ctx); err != nil {
			return s, err
		}
		if !a.member.Writer && a.statusHangs(ctx) {
			return s, sqlconn.ErrStatusHangs
		}
	}

	var format, ms int64
	err = a.db.QueryRowContext(ctx, `SELECT format, @@global.server_id, server_id, epoch, @@read_only IN ('0', 'OFF'), alone > 0, ms, `+
		a.hold.columns(&a.member.Role)+` FROM drover.state JOIN drover.heartbeat USING (id)`).
		Scan(&format, &s.id, &s.primaryID, &s.epoch, &s.writable, &s.canCommit, &ms, &s.asksHold, new(any))
	s.heartbeat = time.Duration(ms) * time.Millisecond

	switch {
	case err != nil:
	case format > 1:
		err = errors.New("a newer Drover manages this server: upgrade the director")
	case !a.member.Writer:
		err = a.sampleReplication(ctx, &s)
		if err == nil && s.isReplica {
			err = a.sampleVerified(ctx, &s)
		}
	case s.writable && !s.canCommit && !serving:
		var replicas int // MariaDB has the word master in the name, and MySQL has source
		err = a.db.QueryRowContext(ctx, "SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_%_clients'").Scan(new(string), &replicas)
		s.canCommit = replicas > 0
	}

	return s, err
}

// statusHangs reports whether earlier probes are stuck on the server. In doubt it reports false, and the probe finds out.
func (a *roleProber) statusHangs(ctx context.Context) (hangs bool) {
	_ = a.db.QueryRowContext(ctx, sqlconn.StatusHangs).Scan(&hangs)
	return hangs
}

// mariaDBColumns renames MySQL's columns of SHOW REPLICA STATUS.
var mariaDBColumns = strings.NewReplacer("Replica_", "Slave_", "Source", "Master")

func (a *roleProber) sampleReplication(ctx context.Context, s *roleSample) error {
	rows, err := a.db.QueryContext(ctx, "SHOW REPLICA STATUS")
	if err != nil {
		return err
	}
	defer rows.Close()

	names, err := rows.Columns()
	if err != nil || !rows.Next() {
		return errors.Join(err, rows.Err())
	}

	values := make([]any, len(names))
	for i := range values {
		values[i] = new(sql.NullString)
	}

	if err := rows.Scan(values...); err != nil {
		return err
	}

	status := map[string]string{}
	for i, name := range names {
		status[mariaDBColumns.Replace(name)] = values[i].(*sql.NullString).String
	}

	s.isReplica = true

	if status["Slave_IO_Running"] == "Yes" && status["Slave_SQL_Running"] == "Yes" {
		id, _ := strconv.ParseUint(status["Master_Server_Id"], 10, 32)
		seconds, _ := strconv.Atoi(status["Seconds_Behind_Master"])
		s.sourceID = uint32(id)
		s.behind = time.Duration(seconds) * time.Second
	}

	return nil
}

// sampleVerified reads the result of the last comparison. It is void once a server that differs has become the primary.
func (a *roleProber) sampleVerified(ctx context.Context, s *roleSample) error {
	const errNoTable = 1146 // before the first note
	var text []byte
	err := a.db.QueryRowContext(ctx, "SELECT value FROM drover.notes WHERE name='verified'").Scan(&text)
	if errors.Is(err, sql.ErrNoRows) || errors.Is(err, &mysql.MySQLError{Number: errNoTable}) {
		return nil
	}

	s.differs = differs(text, s.id, s.primaryID)
	return err
}

func differs(note []byte, id, primaryID uint32) (found bool) {
	var verified struct {
		Differing map[string]struct {
			ID        uint32 `json:"id"`
			Confirmed bool   `json:"confirmed"`
		} `json:"differing"`
	}

	_ = json.Unmarshal(note, &verified) // a damaged note counts as missing

	for _, d := range verified.Differing {
		if d.ID == primaryID {
			return false
		}
		found = found || d.ID == id && d.Confirmed
	}

	return found
}

// password returns the configured password. It reads the file at each login, so the file may appear after the director
// has started.
func (d *Dialog) password() (string, error) {
	if d.PasswordFile == "" {
		return d.Password, nil
	}

	password, err := input.ReadPassword(d.PasswordFile)
	if err != nil {
		return "", fmt.Errorf("read the password: %w", err)
	}

	return password, nil
}

package mariadb

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// keepOption is in the settings file while expiry is suspended, because a server also deletes old logs when it starts.
// Its comment is the only record of the server's own period.
const keepOption = "\n# A replica or the backups lack binary logs. Later, Drover goes back to %d seconds.\nbinlog_expire_logs_seconds = 0\n"

var keepOptionPattern = lazy.Compile(`\n# A replica or the backups lack binary logs\. .* (\d+) seconds\.\nbinlog_expire_logs_seconds = 0\n`)

// keepLogsAfter is how long logs must be needed before their expiry is suspended, so that a restart changes nothing. With a
// short period of expiry, it is a tenth of that period. The needed logs are younger, so none of them expires meanwhile.
const keepLogsAfter = time.Hour

// backups is the agent's part that copies the binary logs to a repository.
type backups interface {
	LacksLogs() bool
}

// whoNeedsLogs returns who may still need the local binary logs, or "". A replica's logs count too, as it may be promoted.
func (p *part) whoNeedsLogs(config *Config, status *Status) string {
	if !config.KeepNeededLogs {
		return ""
	}

	for _, s := range status.Servers {
		hasCaughtUp := s.Replicating && s.Lag != nil && *s.Lag <= config.MaxLag.Seconds()
		if s.Member != status.Self && s.Role != RolePrimary && !hasCaughtUp {
			return s.Name
		}
	}

	if p.backupsLackLogs() {
		return "the backups"
	}

	return ""
}

func (p *part) backupsLackLogs() bool {
	b, ok := p.host.Part("backup").(backups)
	if !ok || !p.host.InForce("backup") {
		return false
	}

	// The part has no settings while the agent starts, and while its block has a mistake.
	return p.host.Settings("backup") == nil || b.LacksLogs()
}

// A logServer is the session with the server whose logs are kept.
type logServer interface {
	Variables(ctx context.Context, query string) (sqlconn.Row, error)
	Do(ctx context.Context, step, statements string, args ...any) error
}

// A logKeeper suspends the expiry of the local server's binary logs while they are needed.
type logKeeper struct {
	name string // of the server
	file string // its settings file
	emit func(daemon.Event)

	neededSince time.Time
}

// keep suspends or resumes expiry on the local server s, and returns a problem if that fails. neededBy is the result of
// whoNeedsLogs.
func (k *logKeeper) keep(ctx context.Context, s *server, neededBy string) []Problem {
	if !s.Usable() {
		return nil
	}

	// The heartbeat and the repairs wait meanwhile.
	ctx, cancel := context.WithTimeout(ctx, session.AnswerTimeout)
	defer cancel()

	if err := k.update(ctx, s, neededBy); err != nil {
		return problem(k.name, "FAILED", "check its disk and "+k.file, "can't change when its binary logs expire: %s", oneLine(err))
	}

	return nil
}

func (k *logKeeper) update(ctx context.Context, s logServer, neededBy string) error {
	if neededBy == "" {
		k.neededSince = time.Time{}
		return k.resume(ctx, s)
	}

	if k.neededSince.IsZero() {
		k.neededSince = time.Now()
	}

	return k.suspend(ctx, s, neededBy)
}

func (k *logKeeper) suspend(ctx context.Context, s logServer, neededBy string) error {
	period, err := expiryPeriod(ctx, s)
	if err != nil || period == 0 {
		return err
	}

	if time.Since(k.neededSince) < min(keepLogsAfter, time.Duration(period)*time.Second/10) {
		return nil
	}

	text, err := os.ReadFile(k.file)
	if err != nil {
		return err
	}

	// An operator who has set a shorter period since wants to save the disk.
	option, former := findKeepOption(string(text))
	if period < former {
		return nil
	}

	// The file comes first, because the statement loses the period.
	settings := strings.Replace(string(text), option, "", 1) + fmt.Sprintf(keepOption, period)
	if err := writeText(k.file, 0o644, settings); err != nil {
		return err
	}

	if err := s.Do(ctx, "keep its binary logs", "SET GLOBAL binlog_expire_logs_seconds=0"); err != nil {
		return err
	}

	k.emit(daemon.Event{
		State:   "KEEPS_LOGS",
		Subject: k.name,
		Level:   slog.LevelWarn,
		Message: fmt.Sprintf("%s keeps all binary logs for %s, so its disk can fill", k.name, neededBy),
	})

	return nil
}

func (k *logKeeper) resume(ctx context.Context, s logServer) error {
	text, _ := os.ReadFile(k.file) // without the file, nothing is suspended
	option, former := findKeepOption(string(text))
	if option == "" {
		return nil
	}

	period, err := expiryPeriod(ctx, s)
	if err == nil && period == 0 {
		err = s.Do(ctx, "let its binary logs expire", fmt.Sprint("SET GLOBAL binlog_expire_logs_seconds=", former))
	}
	if err != nil {
		return err
	}

	if err := dropKeepOption(k.file); err != nil {
		return err
	}

	k.emit(daemon.Event{State: "EXPIRES_LOGS", Subject: k.name, Message: k.name + " lets its binary logs expire again"})
	return nil
}

// dropKeepOption removes keepOption from a settings file, if the file exists and has it.
func dropKeepOption(file string) error {
	text, _ := os.ReadFile(file) // without the file, there is nothing to remove
	option, _ := findKeepOption(string(text))
	if option == "" {
		return nil
	}

	return writeText(file, 0o644, strings.Replace(string(text), option, "", 1))
}

// expiryPeriod returns the seconds after which the server deletes a binary log, or 0 for never.
func expiryPeriod(ctx context.Context, s logServer) (uint64, error) {
	now, err := s.Variables(ctx, "SHOW GLOBAL VARIABLES LIKE 'binlog_expire_logs_seconds'")
	return now.Uint("binlog_expire_logs_seconds"), err
}

// findKeepOption returns keepOption as a settings file has it, or "", and the period that it records.
func findKeepOption(settings string) (option string, former uint64) {
	match := keepOptionPattern.FindStringSubmatch(settings)
	if match == nil {
		return "", 0
	}

	former, _ = strconv.ParseUint(match[1], 10, 64) // the pattern has only digits there
	return match[0], former
}

package mariadb

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Settings holds the server's settings that a backup records for a later restore, such as the time
// zone and the replication filters. The settings needed to open the data directory are in Layout
// instead.
type Settings struct {
	Options []string `json:"options,omitempty"`      // for the throw-away server
	Zone    string   `json:"time_zone,omitempty"`    // the server's TZ, if it is known
	Offsets string   `json:"zone_offsets,omitempty"` // what that zone makes of a few fixed times
	Format  string   `json:"binlog_format"`
	Filters Filters  `json:"filters,omitzero"`
}

// replayed lists the variables that change what a statement does or how an index is built, and that
// binary logs don't record. It has no paths: the throw-away server must not touch the live server's
// files.
const replayed = `'ARIA_BLOCK_SIZE', 'BLOCK_ENCRYPTION_MODE', 'DEFAULT_REGEX_FLAGS', 'DEFAULT_STORAGE_ENGINE', 'DEFAULT_WEEK_FORMAT',
	'DIV_PRECISION_INCREMENT', 'EXPLICIT_DEFAULTS_FOR_TIMESTAMP', 'FT_MAX_WORD_LEN', 'FT_MIN_WORD_LEN', 'GROUP_CONCAT_MAX_LEN',
	'INNODB_AUTOINC_LOCK_MODE', 'INNODB_COMPRESSION_ALGORITHM', 'INNODB_COMPRESSION_DEFAULT', 'INNODB_DEFAULT_ENCRYPTION_KEY_ID',
	'INNODB_DEFAULT_ROW_FORMAT', 'INNODB_ENCRYPT_TABLES', 'INNODB_FILE_PER_TABLE', 'INNODB_FT_ENABLE_STOPWORD', 'INNODB_FT_MAX_TOKEN_SIZE',
	'INNODB_FT_MIN_TOKEN_SIZE', 'MAX_HEAP_TABLE_SIZE', 'MAX_RECURSIVE_ITERATIONS', 'MAX_SORT_LENGTH', 'MAX_SP_RECURSION_DEPTH',
	'MYSQL56_TEMPORAL_FORMAT', 'OLD_MODE', 'OLD_PASSWORDS', 'THREAD_STACK'`

// Settings reads the server's settings.
func (c *Conn) Settings(ctx context.Context) (*Settings, error) {
	rows, err := c.rows(ctx, c.sql.options)
	if err != nil {
		return nil, fmt.Errorf("read the server's settings: %w", err)
	}

	s := new(Settings)
	for _, r := range rows {
		s.Options = append(s.Options, cmp.Or(r["word"], "--loose-"+strings.ReplaceAll(r["variable_name"], "_", "-")+"="+r["value"]))
	}

	r, err := c.row(ctx, "SELECT @@datadir data, @@pid_file pid, @@global.binlog_format format")
	if err != nil {
		return nil, err
	}

	s.Format = r["format"]
	s.Zone = zoneOf(from(r["data"], r["pid"]))

	if s.Offsets, err = c.zoneOffsets(ctx); err != nil {
		return nil, err
	}

	s.Filters, err = c.filters(ctx)
	return s, err
}

// zoneOffsets returns a fingerprint of the server's time zone SYSTEM: three fixed times, converted to that zone. Binary
// logs name the zone, but don't say what it was.
func (c *Conn) zoneOffsets(ctx context.Context) (string, error) {
	r, err := c.row(ctx, `SELECT CONCAT_WS(', ', CONVERT_TZ('2025-01-15', '+00:00', 'SYSTEM'), CONVERT_TZ('2025-03-20', '+00:00', 'SYSTEM'),
		CONVERT_TZ('2025-07-15', '+00:00', 'SYSTEM')) times`)
	return r["times"], err
}

// zoneOf returns the time zone of the process in a pid file as a value for TZ, or "" if it has no name.
func zoneOf(pidFile string) string {
	pid, _ := os.ReadFile(pidFile) // without it, the machine's zone is the best guess
	environment, _ := os.ReadFile(filepath.Join("/proc", strings.TrimSpace(string(pid)), "environ"))
	for variable := range strings.SplitSeq(string(environment), "\x00") {
		if zone, found := strings.CutPrefix(variable, "TZ="); found {
			return zone
		}
	}

	link, _ := os.Readlink("/etc/localtime") // a copied file has no name
	_, zone, _ := strings.Cut(link, "zoneinfo/")
	return zone
}

// encryptionOptions returns an option file with the key management that mariadb-backup noted in a
// data directory. It leaves out the other options, some of which name the live server's folders.
func encryptionOptions(data string) ([]byte, error) {
	text, err := os.ReadFile(filepath.Join(data, backupOptions))
	kept := []byte("[mysqld]\n")
	prefixes := []string{"plugin_", "innodb_encrypt_"}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		if name == "plugin_load" { // the plugin's own options follow, and begin with its name
			plugin, _, _ := strings.Cut(value, "=")
			prefixes = append(prefixes, plugin+"_")
		}

		if value != "" && slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(name, p) }) {
			kept = append(kept, line...)
		}
	}

	return kept, err
}

// Needs lists the options that a server needs to open the data directory, unless they are the defaults.
func (l Layout) Needs() (options []string) {
	if l.PageSize != 16384 {
		options = append(options, fmt.Sprint("innodb_page_size=", l.PageSize))
	}
	if strings.Contains(l.DataFiles, ";") {
		options = append(options, "innodb_data_file_path="+l.DataFiles)
	}
	if l.LowerCase != 0 {
		options = append(options, fmt.Sprint("lower_case_table_names=", l.LowerCase))
	}

	return options
}

package site

import (
	"errors"
	"fmt"
	"path"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/backup/schedule"
	"github.com/drover-lvs/drover/internal/config/keyword"
)

// BackupPolicy is the "backup" block.
type BackupPolicy struct {
	BackupLines []string `json:",omitempty"` // schedule and retention, as drover.conf has them
	BackupCopy  string   `json:",omitempty"` // the second place

	KeyFile    string   `json:"-"` // on the administrator's machine
	Identities []string `json:"-"` // the secret age keys in it
	Recipient  string   `json:"-"` // the public key of the last one
}

var backupKeyword = keyword.Block("backup", "{ ... }", "the backups' schedule, retention, encryption and second place", keyword.Table[BackupPolicy]{
	passOn("full", "WHEN", "such as daily 03:00, mon-sat 03:00, hourly, every 15min or never; default: sunday 03:00", readWhen),
	passOn("differential", "WHEN", "default: never", readWhen),
	passOn("incremental", "WHEN", "default: daily 03:00", readWhen),
	passOn("verify", "WHEN", "when to prove the newest backup by restoring it; default: sunday 05:00", readWhen),
	passOn("keep_full", "NUMBER", "keep this many full backups, and all after the oldest of them; default: 4", func(l *keyword.Line) error {
		_, err := l.Number(1, 10000)
		return err
	}),
	passOn("keep_for", "TIME", "also keep what it takes to go back this far, such as 30d", func(l *keyword.Line) error {
		_, _, err := l.Retention("deploy changes nothing")
		return err
	}),
	value("key_file", "FILE", "a secret file from age-keygen. New backups are encrypted to its last key; older ones stay as they are. "+
		"The database servers keep all its keys, to verify backups", parseKeyFile, func(b *BackupPolicy) *string {
		return &b.KeyFile
	}),
	value("copy", "PLACE", "an existing /FOLDER or ssh://USER@HOST:PORT/FOLDER. Each hour, root on the machine with the role backup "+
		"mirrors the repository into a subfolder there, with rsync. With a key_file, only encrypted contents go there. drover deploy restore reads it",
		parseCopy, func(b *BackupPolicy) *string { return &b.BackupCopy }),
}, func(s *Site, _ *keyword.Line) (*BackupPolicy, error) { return &s.BackupPolicy, nil }, nil)

// passOn returns a row for a line that goes into drover.conf as it is.
func passOn(name, values, help string, check func(*keyword.Line) error) keyword.Row[BackupPolicy] {
	return keyword.Row[BackupPolicy]{Name: name, Values: values, Help: help, Read: func(b *BackupPolicy, l *keyword.Line) error {
		words, _ := l.Texts() // check reports a missing value
		b.BackupLines = append(b.BackupLines, fmt.Sprint(name, " ", strings.Join(words, " ")))
		return check(l)
	}}
}

func readWhen(l *keyword.Line) error {
	words, err := l.Texts()
	if err == nil {
		_, err = schedule.Parse(strings.Fields(strings.Join(words, " ")))
	}
	return err
}

func parseKeyFile(text string) (string, error) {
	if strings.HasPrefix(text, "AGE-SECRET-KEY-") {
		return "", errors.New("expected the name of a file: the site's file must not hold a key")
	}
	return ParsePath(text)
}

func parseCopy(text string) (string, error) {
	if strings.HasPrefix(path.Clean(text)+"/", "/srv/backups/") {
		return "", errors.New("that is where the backups are: expected another disk or machine")
	}

	if withPassword.MatchString(text) {
		return "", errPassword
	}

	return matching(plainPlace, "/FOLDER or ssh://USER@HOST/FOLDER, without blanks")(text)
}

// plainPlace matches a place that rsync reaches from a machine, and that a unit's command line takes as it is.
const plainPlace = `(ssh://(\w[\w.-]*@)?` + hostAndPort + `)?/[\w./-]+`

// ParsePlace parses a place that a restore reads. A disk may be mounted under any name.
func ParsePlace(text string) (string, error) {
	if withPassword.MatchString(text) {
		return "", errors.New("expected no password: give root on the machine a key")
	}

	return matching(plainPlace+`|/[^\x00-\x1f\x7f/%#?][^\x00-\x1f\x7f%#?]*`, "/FOLDER without %, # and ?, or ssh://USER@HOST/FOLDER")(text)
}

package site

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// maxStatements is the limit for the lines of a site's file.
const maxStatements = 1000

var withPaths = []string{"folder", "package", "password_file", "key_file", "alert_webhook"}

// Read parses a site's file. Relative paths in it start at its folder. The error has a line for each mistake.
func Read(file string) (Site, error) {
	var watcher fileWatcher
	statements, findings, err := syntax.Read(file, syntax.Options{MaxStatements: maxStatements, Watch: &watcher})
	if err != nil {
		return Site{}, err
	}

	s := Site{Conditional: watcher.places}
	var mistakes []error
	for _, f := range syntax.Shown(append(findings, keywords.Read(&s, statements)...)) {
		// A line that may be misread must not set up machines. A path may have a curly apostrophe or a long dash.
		meant := f.Advice && !f.Misread && slices.Contains(withPaths, f.Keyword)
		if f.Severity != syntax.Note && !meant {
			f.Severity = syntax.Error
			f.Advice = false
			mistakes = append(mistakes, errors.New(f.String()))
		}
	}

	if len(mistakes) > 0 {
		return Site{}, errors.Join(mistakes...)
	}

	absolute, err := filepath.Abs(file)
	if err != nil {
		return Site{}, err
	}

	hostname, _ := os.Hostname() // the path alone also tells most files apart
	s.File = File{Place: hostname + ":" + absolute, Modified: watcher.modified, Text: plainText(statements, "")}

	s.Complete(filepath.Dir(absolute))
	if err := s.Validate(); err != nil {
		return Site{}, fmt.Errorf("%s: %w", file, err)
	}

	return s, nil
}

// Complete fills in the defaults, and makes paths on the administrator's machine absolute.
func (s *Site) Complete(folder string) {
	absolute := func(path string) string {
		if filepath.IsAbs(path) {
			return filepath.Clean(path)
		}
		return filepath.Join(folder, path)
	}

	if s.App == Folder && s.Folder != "" {
		s.Folder = absolute(s.Folder)
	} else if s.Folder != "" {
		s.Folder = filepath.Clean(s.Folder)
	}

	for _, path := range s.localPaths() {
		if *path != "" {
			*path = absolute(*path)
		}
	}

	if s.VIP.Is4() { // sites on one segment differ in this byte
		s.RouterID = cmp.Or(s.RouterID, int(s.VIP.As4()[3]), 51)
	}

	s.WebServer = cmp.Or(s.WebServer, Apache)
	if s.App == None && len(s.Ports) == 0 {
		s.Ports = []uint16{80}
	}

	for i, m := range s.Machines {
		switch {
		case len(m.Roles) > 0:
		case s.App == None:
			s.Machines[i].Roles = []Role{Web}
		default:
			s.Machines[i].Roles = []Role{Web, Database}
		}
	}
}

// localPaths returns the fields that always name a file on the administrator's machine.
func (s *Site) localPaths() []*string {
	paths := []*string{&s.KeyFile}
	for i := range s.Packages {
		paths = append(paths, &s.Packages[i])
	}

	for i := range s.Extras {
		paths = append(paths, &s.Extras[i].Folder)
	}

	for i := range s.Webhooks {
		paths = append(paths, &s.Webhooks[i].File)
	}

	if s.Mail != nil {
		paths = append(paths, &s.Mail.PasswordFile)
	}

	return paths
}

// SetBackups stores a repository, which the service's URL follows if it is in S3.
func (s *Site) SetBackups(words []string) (err error) {
	switch s3 := len(words) > 0 && strings.HasPrefix(words[0], "s3://"); {
	case s3 && len(words) == 2:
		if s.S3Endpoint, err = parseURL(words[1]); err != nil {
			return err
		}
	case s3 || len(words) != 1:
		return errors.New("expected /FOLDER, ssh://USER@HOST/FOLDER, or s3://BUCKET/PREFIX https://ENDPOINT")
	}

	s.Backups, err = parseRepository(words[0])
	if err != nil && withPassword.MatchString(words[0]) {
		return errPassword
	}

	return err
}

var errPassword = errors.New("the site's file must not hold a password")

// withPassword matches a URL with a password, even if that has characters that a URL can't have.
var withPassword = lazy.Compile(`://[^/:]*:.*@`)

const machineSyntax = "ADDRESS [name NAME] [roles ROLE,...] [ssh DESTINATION]"

func readMachine(s *Site, l *keyword.Line) (err error) {
	var words []string
	for _, word := range l.Statement().Values() {
		if last := len(words) - 1; last >= 0 && strings.HasSuffix(words[last], ",") { // roles web, database
			words[last] += word
		} else {
			words = append(words, word)
		}
	}

	if len(words)%2 == 0 || l.Statement().HasBlock {
		return errors.New("expected " + machineSyntax)
	}

	var m Machine
	m.Address, err = ParseAddress(words[0])
	for pair := range slices.Chunk(words[1:], 2) {
		switch {
		case err != nil:
		case pair[0] == "name" && m.Name == "":
			m.Name, err = ParseName(pair[1])
		case pair[0] == "ssh" && m.SSH == "":
			m.SSH, err = ParseDestination(pair[1])
		case pair[0] == "roles" && m.Roles == nil:
			m.Roles, err = parseRoles(pair[1])
		default:
			err = fmt.Errorf("expected name, roles or ssh, each once, not %q", pair[0])
		}
	}

	s.Machines = append(s.Machines, m)
	return err
}

func parseRoles(text string) (roles []Role, err error) {
	for word := range strings.SplitSeq(text, ",") {
		role, err := OneOf(Director, Web, Database, Backup, Witness)(word)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(roles, role) {
			roles = append(roles, role)
		}
	}

	return roles, nil
}

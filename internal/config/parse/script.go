package parse

import (
	"os/user"
	"strconv"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// UserExists reports whether a user and a group exist, and reports an error if not. Empty and numeric values always
// pass. A script whose user does not exist is never run.
func (p *Parser) UserExists(s *syntax.Statement, name, group string) bool {
	if name != "" && !isNumber(name) {
		if _, err := user.Lookup(name); err != nil {
			p.Errorf(s, "user %s does not exist: it is ignored", name)
			return false
		}
	}

	if group != "" && !isNumber(group) {
		if _, err := user.LookupGroup(group); err != nil {
			p.Errorf(s, "group %s does not exist: it is ignored", group)
			return false
		}
	}

	return true
}

func isNumber(text string) bool {
	_, err := strconv.ParseUint(text, 10, 32)
	return err == nil
}

// Script parses a script statement: a path, or a quoted string with the path and arguments, and then an optional user
// and group. Inside the string, single quotes group words.
func (p *Parser) Script(s *syntax.Statement) *syntax.Script {
	words := s.Words
	if len(words) < 2 {
		p.Errorf(s, "expected a program")
		return nil
	}

	command := syntax.Split(words[1])
	if len(command) == 0 {
		p.Errorf(s, "expected a program")
		return nil
	}

	script := &syntax.Script{At: s.At, Command: command}
	if len(words) > 2 {
		script.User = words[2]
	}
	if len(words) > 3 {
		script.Group = words[3]
	}

	return script
}

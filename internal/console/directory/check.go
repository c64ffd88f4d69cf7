package directory

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/net/control"
)

// A Step is one stage of a login, as drover console check-login shows it.
type Step struct {
	Name    string `json:"step"`
	Detail  string `json:"detail,omitempty"`
	Error   string `json:"error,omitempty"`
	Warning string `json:"warning,omitempty"`
}

func step(name, detail string, err error) Step {
	if err != nil && name != "server" {
		detail = ""
	}
	return Step{Name: name, Detail: control.OneLine(detail), Error: textOf(err)}
}

func settingsStep(file string, s *settings, err error) Step {
	result := step("settings", file, err)
	if err == nil {
		result.Warning = control.OneLine(s.warnings)
	}
	return result
}

// CheckFile reads a logins.conf, and contacts no server.
func CheckFile(file string) Step {
	s, err := readSettings(file)
	return settingsStep(file, s, err)
}

// probe searches for the user base and the configured groups. err means that the server is of no use. If the server
// works but lacks some groups, missingGroups names them.
func (c *conn) probe() (missingGroups, err error) {
	const anything = "(objectClass=*)"
	if found, err := c.matches(c.base, anything); err != nil {
		return nil, err
	} else if !found {
		return nil, fmt.Errorf("user_base %s does not exist, or the search account can't read it", c.base)
	}

	var names []string
	for _, g := range c.groups {
		if found, err := c.matches(g.dn, anything); err != nil {
			return nil, err
		} else if !found {
			names = append(names, g.dn)
		}
	}

	if len(names) > 0 {
		missingGroups = fmt.Errorf("the search account finds no group %s", strings.Join(names, "; "))
	}

	return missingGroups, nil
}

// Check goes through a login step by step. Without a name it stops before the user, and without a password before
// the bind.
func (d *Directory) Check(ctx context.Context, name, password string) []Step {
	err := d.Reload()
	s := d.settings.Load()
	if err == nil && s == nil {
		err = fmt.Errorf("%s does not exist, so only local users can log in", d.file)
	}

	steps := []Step{settingsStep(d.file, s, err)}
	if err != nil {
		return steps
	}

	steps = append(steps, d.Probe(ctx)...)
	if name == "" {
		return steps
	}

	u, err := d.Find(ctx, name)
	if err == nil && u.ID == "" {
		err = fmt.Errorf("%s: %s below %s", u.Refusal, s.byName(name), s.base)
	}

	steps = append(steps, step("user", u.dn, err))
	if err != nil {
		return steps
	}

	if u.Role == 0 {
		return append(steps, step("role", "", errors.New(u.Refusal)))
	}

	steps = append(steps, step("role", fmt.Sprintf("%s, from %s", u.Role, u.group), nil))
	if password == "" {
		return steps
	}

	right, err := d.Verify(ctx, u, password)
	if err == nil && !right {
		err = errors.New("the password is wrong, or the directory has locked the account")
	}

	return append(steps, step("password", "the directory accepts it", err))
}

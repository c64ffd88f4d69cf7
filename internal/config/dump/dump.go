// Package dump writes a configuration and its running state in the format of keepalived 2.2.7's data dumps.
package dump

import (
	"fmt"
	"io"
	"net/netip"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/checker"
	who "github.com/drover-lvs/drover/internal/sys/script"
)

// Global writes global_defs in the format of keepalived 2.2.7's dump, omitting settings that don't apply to Drover.
// Every keepalived dump begins with this section.
func Global(w io.Writer, c *config.Config) error {
	var d dumper
	d.global(c)
	_, err := io.WriteString(w, d.String())
	return err
}

// Pools writes the groups, virtual servers, real servers and checks in the format of keepalived's dump. A virtual
// server that is missing from running is shown in its initial state.
func Pools(w io.Writer, c *config.Config, running map[string]config.Running) error {
	var d dumper
	if len(c.VirtualServers) > 0 {
		states := make([]config.Running, len(c.VirtualServers))
		for i := range states {
			var ok bool
			states[i], ok = running[c.VirtualServers[i].Name]
			if !ok {
				states[i] = initialState(c, &c.VirtualServers[i])
			}
		}

		d.topology(c, states)
		d.checks(c, states)
		d.tracked(c)
	}

	_, err := io.WriteString(w, d.String())
	return err
}

// initialState returns a virtual server's state before any check has run. Only FILE_CHECKs have a result by then.
func initialState(c *config.Config, v *config.VirtualServer) config.Running {
	r := config.Running{Servers: make([]config.RunningServer, len(v.RealServers))}
	sum := 0
	for i := range r.Servers {
		rs := &v.RealServers[i]
		s := &r.Servers[i]
		*s = config.RunningServer{
			Alive:  true,
			Weight: rs.Destination.Weight,
			Checks: make([]checker.State, len(rs.Checks)),
		}

		for j := range s.Checks {
			s.Checks[j].Up = !rs.Checks[j].StartDown
			if f := rs.Checks[j].File; f != nil {
				s.Checks[j] = initialFileState(c, f)
				s.Weight += int32(s.Checks[j].Weight)
			}
			s.Alive = s.Alive && s.Checks[j].Up
		}

		if s.Alive {
			sum += int(s.Weight)
		}
	}

	r.Quorum = sum >= v.Quorum+v.Hysteresis
	for i := range r.Servers {
		serves := r.Servers[i].Alive && (r.Quorum || v.Sorry == nil)
		r.Servers[i].Set = serves || v.RealServers[i].Inhibit
	}

	return r
}

// initialFileState returns the first result of a FILE_CHECK, assuming that the file holds its init_file value.
func initialFileState(c *config.Config, f *checker.File) checker.State {
	number := 0
	for _, file := range c.Files {
		if file.Path == f.Path {
			number = file.Number
		}
	}

	return checker.State{HasRun: true, Up: f.Weight != 0 || number == 0, Weight: number * f.Weight}
}

// A dumper builds the text of a dump in keepalived's format.
type dumper struct{ strings.Builder }

func (d *dumper) line(format string, args ...any) { fmt.Fprintf(d, format+"\n", args...) }

// onOff formats a boolean as "ON" or "OFF".
func onOff(yes bool) string { return choose(yes, "ON", "OFF") }

func choose(yes bool, a, b string) string {
	if yes {
		return a
	}
	return b
}

func number(yes bool) int {
	if yes {
		return 1
	}
	return 0
}

// pair formats an address and port as "[ADDRESS]:PORT", even for IPv4.
func pair(a netip.AddrPort) string { return fmt.Sprintf("[%s]:%d", a.Addr(), a.Port()) }

// seconds formats a duration as seconds with six decimals.
func seconds(t time.Duration) string { return fmt.Sprintf("%.6f", t.Seconds()) }

// script writes a script's command and the user and group that it runs as.
func (d *dumper) script(title string, s *syntax.Script, g *config.Global) {
	if s != nil {
		d.line("%s = %s, uid:gid %s", title, s.Quoted(), ids(s.User, s.Group, g))
	}
}

// ids returns the numeric IDs of a user and group as "UID:GID". An empty user means script_user.
func ids(user, group string, g *config.Global) string {
	if user == "" {
		user, group = g.ScriptUser, g.ScriptGroup
	}
	uid, gid, _ := who.IDs(user, group) // Load has checked that they exist
	return fmt.Sprintf("%d:%d", uid, gid)
}

package config

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// WriteEffective writes the configuration as one keepalived.conf: with includes, variables and conditions resolved, and
// with a real_server block for each found server. statements is what Read returns for c's file.
func (c *Config) WriteEffective(w io.Writer, statements []syntax.Statement) error {
	out := bufio.NewWriter(w)
	for i := range statements {
		s := &statements[i]
		if i > 0 && (s.HasBlock || statements[i-1].HasBlock) {
			fmt.Fprintln(out)
		}

		at := slices.IndexFunc(c.VirtualServers, func(v VirtualServer) bool {
			return v.At == s.At && v.raw.head == s.Text
		})
		s.Write(out, 0, "", func() {
			if at >= 0 {
				c.VirtualServers[at].writeFound(out)
			}
		})
	}

	return out.Flush()
}

func (v *VirtualServer) writeFound(out *bufio.Writer) {
	for i := range v.RealServers {
		rs := &v.RealServers[i]
		at := slices.IndexFunc(v.Discover, func(d *Template) bool { return d.Name == rs.Found })
		if at < 0 {
			continue
		}

		d := v.Discover[at]
		s := d.Server.statement
		port := cmp.Or(d.Server.real.addr.Port(), rs.Destination.Addr.Port())

		if rs.Destination.Weight != v.Patterns(d)[0].Weight {
			s.Block = slices.DeleteFunc(slices.Clone(s.Block), func(s syntax.Statement) bool {
				return s.Keyword() == "weight"
			})
			s.Block = append(s.Block, syntax.Statement{Text: fmt.Sprintf("weight %d", rs.Destination.Weight)})
		}

		s.Text = fmt.Sprintf("real_server %s %d", rs.Destination.Addr.Addr(), port)
		s.Block = append(slices.Clip(s.Block), syntax.Statement{Text: "alpha"})
		s.Write(out, 1, " # found by discover "+d.Name, nil)
	}
}

package examine

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// wrongPage matches the reasons of HTTP checks that point to the check, not to the server: a broken server returns 5xx.
var wrongPage = lazy.Compile(`HTTP status [234]\d\d|the body's MD5|the body does not match`)

func failedCheck(rs *status.ServerStatus) status.CheckStatus {
	if i := slices.IndexFunc(rs.Checks, func(c status.CheckStatus) bool { return !c.Up }); i >= 0 {
		return rs.Checks[i]
	}
	return status.CheckStatus{}
}

// examineURLs reports each virtual server that has lost all its servers to a check that expects another page.
func examineURLs(r *Report, c *config.Config, pools []status.VirtualStatus) {
	for i := range pools {
		v := &pools[i]
		at := slices.IndexFunc(v.Servers, func(rs status.ServerStatus) bool {
			return wrongPage.MatchString(failedCheck(&rs).Reason)
		})
		if at < 0 ||
			v.Suspended ||
			slices.ContainsFunc(v.Servers, func(rs status.ServerStatus) bool { return rs.Alive }) {
			continue
		}

		rs := &v.Servers[at]
		check := failedCheck(&v.Servers[at])
		where := r.Config
		if c != nil {
			sameName := func(o config.VirtualServer) bool { return o.Name == v.Name }
			if k := slices.IndexFunc(c.VirtualServers, sameName); k >= 0 {
				where = position(c.VirtualServers[k].At)
			}
		}

		r.Add(problem.CheckWrong, status.Values{
			"service": v.Name,
			"server":  rs.Address.String(),
			"path":    cmp.Or(check.What, "/"),
			"reason":  check.Reason,
			"at":      where,
		})
	}
}

// examinePools reports the servers of keepalived's file that get no clients. A Drover director's
// verdict does that itself.
func examinePools(r *Report, pools []status.VirtualStatus) {
	for i := range pools {
		v := &pools[i]
		for k := range v.Servers {
			rs := &v.Servers[k]
			values := status.Values{
				"service": v.Name,
				"server":  rs.Address.String(),
				"address": rs.Address.Addr().String(),
			}

			if !rs.Alive {
				values["reason"] = rs.Reason
				values["check"] = string(failedCheck(rs).Kind)
				r.Add(problem.CheckFails, values)
			} else if rs.Weight == 0 && rs.Configured > 0 {
				values["item"] = rs.Address.String() + " (" + v.Name + ")"
				r.Add(problem.NotInTable, values)
			}
		}
	}
}

// examineRetries reports the servers that a director still counts as up while it retries their check, if the doctor
// could not reach them either.
func examineRetries(r *Report, pools []status.VirtualStatus, unproven []doctor.Gap) {
	for i := range pools {
		for _, rs := range pools[i].Servers {
			address := rs.Address.Addr().String()
			at := slices.IndexFunc(rs.Checks, func(c status.CheckStatus) bool { return c.Up && c.Failures > 0 })
			if at >= 0 &&
				rs.Alive &&
				slices.ContainsFunc(unproven, func(g doctor.Gap) bool { return g.Server == rs.Address.Addr() }) {
				r.Add(problem.CheckFails, status.Values{
					"service": pools[i].Name,
					"server":  rs.Address.String(),
					"address": address,
					"reason":  rs.Checks[at].Reason,
					"check":   string(rs.Checks[at].Kind),
				})
			}
		}
	}
}

// examineTable reports the services that can't take a client. It names them as the file does, if pools has them.
func examineTable(r *Report, services []lvs.ServiceState, pools []status.VirtualStatus) {
	for _, s := range services {
		if slices.ContainsFunc(s.Destinations, func(d lvs.Destination) bool { return d.Weight > 0 }) {
			continue
		}

		name := s.ServiceKey.String()
		hasService := func(v status.VirtualStatus) bool { return slices.Contains(v.Services, s.ServiceKey) }
		if i := slices.IndexFunc(pools, hasService); i >= 0 {
			name = pools[i].Name
		}

		r.Add(problem.NoServer, status.Values{"service": name, "count": strconv.Itoa(len(s.Destinations))})
	}
}

func position(at syntax.Position) string { return at.File + ":" + strconv.Itoa(at.Line) }

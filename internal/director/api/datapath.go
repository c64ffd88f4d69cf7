package api

import (
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/net/control"
)

func (s *Server) dataPathRoutes() []control.Route {
	return slices.Concat([]control.Route{ping.route()}, serviceRoutes(), s.drainRoutes(), ruleRoutes(), settingRoutes())
}

func settingRoutes() []control.Route {
	return []control.Route{
		DataPathStatus.route(),
		ListVIPs.route(),
		SetVIP.route(),
		ListTunes.route(),
		SetTune.route(),
		ListTimeouts.route(),
		SetTimeouts.route(),
		UnsetTimeouts.route(),
		Save.route(),
		Restore.route(),
	}
}

// Operations on the data path's settings.
var (
	DataPathStatus = reading(control.Op{
		Pattern: "GET /v1/datapath",
		Name:    "getDataPath",
		Role:    control.Reader,
		Summary: "Show the data path's interfaces, programs, maps and counters",
	}, oneAtATime(noInput(active.ReadStatus)))

	ListVIPs = reading(control.Op{
		Pattern: "GET /v1/vips",
		Name:    "listVIPs",
		Role:    control.Reader,
		Summary: "List which VIPs the data path balances",
	}, noInput(rules.VIPs))

	SetVIP = changing(control.Op{
		Pattern: "PUT /v1/vip",
		Name:    "setVIP",
		Role:    control.Administrator,
		Summary: "Balance a VIP that VRRP does not manage, or leave it to the host",
	}, noOutput(rules.SetVIP), func(in rules.VIPState) string {
		return fmt.Sprintf("set VIP %s to %s", in.VIP, in.State)
	})

	ListTunes = reading(control.Op{
		Pattern: "GET /v1/tunes",
		Name:    "listTunes",
		Role:    control.Reader,
		Summary: "List the data path's parameters",
	}, noInput(rules.Tunes))

	SetTune = changing(control.Op{
		Pattern: "PUT /v1/tune",
		Name:    "setTune",
		Role:    control.Administrator,
		Summary: "Set a parameter of the data path",
	}, noContext(rules.SetTune), func(in rules.TuneValue) string {
		return fmt.Sprintf("set %s to %d", in.Name, in.Value)
	})

	ListTimeouts = reading(control.Op{
		Pattern: "GET /v1/timeouts",
		Name:    "listTimeouts",
		Role:    control.Reader,
		Summary: "List the general timeouts and those of single services",
	}, noInput(rules.Timeouts))

	SetTimeouts = changing(control.Op{
		Pattern: "PUT /v1/timeouts",
		Name:    "setTimeouts",
		Role:    control.Administrator,
		Summary: "Set timeouts of a service",
	}, noContext(rules.SetTimeouts), func(in rules.NewTimeouts) string { return "set timeouts of " + in.Service })

	UnsetTimeouts = changing(control.Op{
		Pattern: "DELETE /v1/timeouts",
		Name:    "unsetTimeouts",
		Role:    control.Administrator,
		Summary: "Remove a service's own timeouts",
	}, noContext(rules.UnsetTimeouts), func(in rules.TimeoutChoice) string {
		return "removed timeouts of " + in.Service
	})

	Save = reading(control.Op{
		Pattern: "GET /v1/save", Name: "saveDataPath", Role: control.Administrator, // it takes the data path's lock, which blocks changes
		Summary: "Get the data path's whole configuration as text",
	}, oneAtATime(noInput(rules.Save)))

	Restore = changing(control.Op{
		Pattern: "POST /v1/restore",
		Name:    "restoreDataPath",
		Role:    control.Administrator,
		Limit:   maxRulesRequest,
		Summary: "Replace the data path's whole configuration with a saved text",
	}, noOutput(rules.Restore), func(rules.SavedText) string { return "restored the data path from saved rules" })
)

package api

import (
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/net/control"
)

func serviceRoutes() []control.Route {
	return []control.Route{
		ListServices.route(),
		SetService.route(),
		DeleteService.route(),
		SetServer.route(),
		DeleteServer.route(),
		ListConnections.route(),
		CountConnections.route(),
		Explain.route(),
	}
}

// Operations on services, servers and connections.
var (
	ListServices = reading(control.Op{
		Pattern: "GET /v1/services",
		Name:    "listServices",
		Role:    control.Reader,
		Summary: "List the data path's services and servers with counters and rates",
	}, oneAtATime(noContext(rules.Services)))

	SetService = changing(control.Op{
		Pattern: "PUT /v1/service",
		Name:    "setService",
		Role:    control.Administrator,
		Summary: "Add or change a service in the data path, as ipvsadm does",
	}, noOutput(rules.SetService), func(in rules.ServiceSpec) string { return "set service " + in.Service })

	DeleteService = changing(control.Op{
		Pattern: "DELETE /v1/service",
		Name:    "deleteService",
		Role:    control.Administrator,
		Summary: "Delete a service from the data path, as ipvsadm does",
	}, noOutput(rules.DeleteService), func(in rules.ServiceName) string { return "deleted service " + in.Service })

	SetServer = changing(control.Op{
		Pattern: "PUT /v1/server",
		Name:    "setServer",
		Role:    control.Administrator,
		Summary: "Add or change a real server in the data path, as ipvsadm does",
	}, noOutput(rules.SetServer), func(in rules.ServerSpec) string { return "set server " + in.String() })

	DeleteServer = changing(control.Op{
		Pattern: "DELETE /v1/server",
		Name:    "deleteServer",
		Role:    control.Administrator,
		Summary: "Delete a real server from the data path, as ipvsadm does",
	}, noOutput(rules.DeleteServer), func(in rules.ServerName) string { return "deleted server " + in.String() })

	ListConnections = reading(control.Op{
		Pattern: "GET /v1/connections",
		Name:    "listConnections",
		Role:    control.Reader,
		Summary: "List connections, a page at a time",
	}, oneAtATime(noContext(rules.Connections)))

	CountConnections = reading(control.Op{
		Pattern: "GET /v1/connections/counts",
		Name:    "countConnections",
		Role:    control.Reader,
		Summary: "Count connections by client, server and state",
	}, oneAtATime(rules.CountConnections))

	Explain = reading(control.Op{
		Pattern: "GET /v1/explain",
		Name:    "explainPacket",
		Role:    control.Reader,
		Summary: "Show what the data path would do with a packet, and why",
	}, rationed(noContext(rules.Explain)))
)

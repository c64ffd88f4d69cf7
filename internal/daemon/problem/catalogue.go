package problem

// catalogue lists every table of problems in the order of display, with a cause before its effects. All sorts the
// problems by level, and keeps this order within a level.
//
// A new problem goes into the table of its topic. A new table needs a line here.
var catalogue = [][]Kind{
	// No director serves the VIPs properly.
	vrrpSetup,
	noMaster,
	vrrpFiltered,
	directorFailures,

	// Links, machines or databases have failed.
	serverLinkDead,
	massFailure,
	machinesOff,
	failoverWaits,
	databaseStopped,

	// A service is down, or its packets don't arrive.
	vipDelivery,
	serverDelivery,
	directorSetup,
	serviceOutages,
	serverSetup,
	answersARP,

	// A host or a single server needs attention.
	hostWarnings,
	doctorRemarks,
	siteAccess,
	serverDown,

	// Some connections fail, or bypass a rule.
	firewallBypassed,
	fullNATWarnings,
	natFTP,
	directorPitfalls,
	clientOutcomes,
	localAddresses,
	requestFailures,

	// The site may not survive the next failure.
	lostRedundancy,
	vrrpPitfalls,
	givingWay,
	failoverRisks,

	// A part of the director does not work.
	verdictIncomplete,
	loginDirectories,
	directorWarnings,
	snmpSession,
	bgpSessions,
	bgpRoutes,
	sharedConfig,
	directorsDiffer,
	discoveredServers,
	fullNATLimits,
	registries,
	peerContact,

	// Agents report these problems about their machines.
	agentWarnings,
	portQuietInVain,
	agentStalls,
	filesOrigin,
	filesAndBackups,
	scheduledWork,

	// The remaining topics come last within each level.
	proxyCertificates,
	moveObstacles,
	clusterMembership,
	drainNotices,
	portNotQuiet,
	setupNotices,
	proxyOperation,
	proxyTraffic,
	dnsZone,
}

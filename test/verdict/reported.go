package verdict

// reported has the blocks that come from users' trouble reports. Each function names its report.
var reported = []block{
	{"conntrack", 1, overTCP, drawConntrack},
	{"snat", 1, overTCP, drawSNAT},
	{"dnat", 1, anyProtocol, drawDNAT},
	{"policy", 1, anyProtocol, drawPolicy},
	{"shaper", 1, anyProtocol, drawShaper},
	{"mac", 1, anyProtocol, drawMAC},
	{"idle", 1, overTCP, drawIdle},
	{"backlog", 1, overHTTP, drawBacklog},
	{"truncation", 1, pages, drawTruncation},
	{"redirect", 1, overHTTP, drawRedirect},
}

// reportedPercent is the share of changes that come from the reported blocks.
const reportedPercent = 20

package examine

import (
	"slices"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor"
	"github.com/drover-lvs/drover/internal/lvs"
)

// bypassedByDrover returns what doctor.Bypassed would find if Drover forwarded in place of ip_vs.
func bypassedByDrover(facts *doctor.Facts) []status.Problem {
	asDrover := *facts
	asDrover.IPVS = false
	return doctor.Bypassed(&asDrover)
}

// underIPVS adapts the problems of package doctor to a director with ip_vs.
func underIPVS(r *Report, found *doctor.Report) (problems []status.Problem) {
	translated := doctor.SourceNAT(found.Facts)
	for _, p := range found.Problems {
		switch {
		case translated(p):
			r.Skip("the source NAT of "+p.Values["service"]+": probes don't pass the firewall", p.Values["service"]+" 的源地址转换：探测报文不经过防火墙")
			continue
		case p.Code == problem.ServerLacksVIP, p.Code == problem.ServerAnswersARP: // "drover realserver" needs a recent kernel
			p.Values["command"] = "drover doctor --vip " + p.Values["vip"] + " --fix"
			p = problem.Describe(p.Code, p.Since, p.Values)
		}

		problems = append(problems, p)
	}

	return problems
}

// examineFTP reports FTP by NAT on a port for which ip_vs has no helper. helped returns the ports that have one.
func examineFTP(r *Report, facts *doctor.Facts, helped func() ([]uint16, error)) {
	servicesOnly := &doctor.Facts{Director: doctor.Director{Services: facts.Services}, Host: facts.Host}
	for _, at := range servicesOnly.NeedFTPHelper(lvs.Masquerade) {
		if ports, err := helped(); err != nil {
			r.incomplete(err)
		} else if !slices.Contains(ports, ftpPort) {
			r.Add(problem.FTPHelperMissing, status.Values{"service": at.String(), "command": "modprobe ip_vs_ftp"})
		}
	}
}

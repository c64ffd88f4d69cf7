package migratecmd

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/cli/doctorcmd"
	"github.com/drover-lvs/drover/internal/cli/human"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/doctor"
	"github.com/drover-lvs/drover/internal/doctor/examine"
	"github.com/drover-lvs/drover/internal/ipvs"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/lvs/firewall"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
)

func (p *migratePlan) object(format string, args ...any) {
	p.Objections = append(p.Objections, fmt.Sprintf(format, args...))
}

// runDoctor adds what the doctor finds, and what the operator must change so that the move lasts.
func (p *migratePlan) runDoctor(ctx context.Context) {
	r := examine.NewReport()
	o := examine.Options{Moving: true}
	client, err := local.Director()
	if err == nil {
		soon, cancel := context.WithTimeout(ctx, doctorcmd.Timeout)
		defer cancel()
		o.Snapshot, err = client.Status(soon)
	}
	if err != nil && !errors.Is(err, api.ErrNotRunning) {
		p.object("the director does not answer: %v", err)
	}

	if err := examine.Director(ctx, r, o); err != nil {
		p.object("the doctor could not examine this director: %v", err)
	}

	p.addFindings(r)
	if o.Snapshot != nil {
		p.readFile(o.Snapshot.Config)
		return
	}

	if daemons, _ := (ipvs.SyncDaemons{}).Daemons(); len(daemons) > 0 && p.To == active.BPF { // none after an error
		p.object(`the kernel's sync daemons would stop: start them again with "drover ipvsadm --start-daemon"`)
	}

	if p.To == active.BPF {
		p.Afterwards = append(p.Afterwards, `Use "drover ipvsadm" in place of ipvsadm, also in scripts and at boot: `+
			`the kernel's own ipvsadm does not see BPF. "drover save --boot" keeps the services over a reboot.`)
	}
}

// readFile takes the director's interfaces from its file, and says what would undo the move.
func (p *migratePlan) readFile(file string) {
	if c, _, err := parts.Load(file, config.Options{}); err == nil { // the doctor has reported an error
		p.interfaces = c.Drover.Interfaces
		if c.Drover.DataPath != "" && active.Kind(c.Drover.DataPath) != p.To {
			p.Afterwards = append(p.Afterwards, fmt.Sprintf(`%s has "data_path %s". Remove that line, or the next boot undoes the move.`,
				file, c.Drover.DataPath))
		}
	}

	p.Notes = append(p.Notes, "If the director is started with --data-path, remove that flag, or the next boot undoes the move.")
}

// addFindings sorts the doctor's findings into the plan.
func (p *migratePlan) addFindings(r *examine.Report) {
	text := func(f status.Problem) string {
		if f.Why != "" {
			f.What += " (" + f.Why + ")"
		}
		return f.What + ": " + f.Advice
	}

	for _, f := range r.Findings {
		if f.Level == status.Critical || f.Code == problem.Incomplete {
			p.Objections = append(p.Objections, text(f))
		} else if f.Level == status.Warning {
			p.Notes = append(p.Notes, text(f))
		}
	}

	for _, f := range r.Moving {
		switch {
		case f.Code == problem.MoveFeature:
			p.Obstacles = append(p.Obstacles, text(f))
		case f.Code == problem.MoveTune, f.Code == problem.MoveKeyword: // tunes move, and keepalived is gone
		case f.Code == problem.MoveMark, f.Code == problem.MoveFirewall && f.Values["command"] != "": // see importRules
		default:
			p.Objections = append(p.Objections, text(f))
		}
	}
}

// A netfilter holds the rules of the firewall that apply to the services, in BPF's form.
type netfilter struct {
	access  []lvs.AccessRule
	marks   []lvs.MarkRule
	reports [2]firewall.Report
}

func readNetfilter(ctx context.Context, services []lvs.ServiceState) (n netfilter, err error) {
	ruleset, err := firewall.Read(ctx)
	if err != nil {
		return n, err
	}

	host, err := local.FirewallHost()
	if err != nil {
		return n, err
	}

	for _, s := range services {
		host.Services = append(host.Services, s.ServiceKey)
	}

	if n.access, n.reports[0], err = ruleset.Access(host); err != nil {
		return n, err
	}

	if slices.ContainsFunc(services, func(s lvs.ServiceState) bool { return s.Mark != 0 }) {
		n.marks, n.reports[1], err = ruleset.Marks(host.Interfaces)
	}

	return n, err
}

func (n *netfilter) commands() (lines []string) {
	for _, r := range n.access {
		lines = append(lines, "acl add "+rules.FormatAccess(r))
	}

	for _, r := range n.marks {
		lines = append(lines, "mark add "+rules.FormatMark(r))
	}

	return lines
}

// importRules plans to give BPF the firewall's access and mark rules, and objects to each one that it can't have.
func (p *migratePlan) importRules(ctx context.Context) {
	n, err := readNetfilter(ctx, p.services)
	if err != nil {
		p.object("netfilter's rules will not apply to balanced packets, and can't be imported: %v", err)
		return
	}
	p.addRules(&n)
}

func (p *migratePlan) addRules(n *netfilter) {
	p.access = n.access
	p.marks = n.marks
	p.Imports = append(p.Imports, n.commands()...)

	for _, report := range n.reports {
		for _, f := range report.Skipped.List {
			p.object("can't be imported, and will not apply to balanced packets: %s", f.String())
		}
		for _, f := range report.Notes.List {
			p.Notes = append(p.Notes, "Will not apply to balanced packets: "+f.String())
		}
	}

	for _, s := range p.services {
		if s.Mark != 0 && !slices.ContainsFunc(n.marks, func(r lvs.MarkRule) bool { return r.Value&s.Mark != 0 }) {
			p.object("%s would get no packets: no rule that can be imported sets its mark", s.ServiceKey)
		}
	}

	if len(p.Imports) > 0 {
		p.Afterwards = append(p.Afterwards, `Run "drover save --boot", or the imported rules end with the next reboot. Later changes of the firewall don't reach BPF: use "drover acl" and "drover mark".`)
	}
}

// checkBack objects to what BPF does and ip_vs would not.
func (p *migratePlan) checkBack(ctx context.Context, table active.Table) error {
	var own netfilter
	var errAccess, errMarks error
	own.access, errAccess = table.AccessRules()
	own.access = slices.DeleteFunc(own.access, lvs.AccessRule.Configured) // the rules of no_accept have them too
	own.marks, errMarks = table.Marks()

	limit, errLimit := table.AccessLimit()
	standby, errStandby := table.Standby()
	host, errHost := local.FirewallHost()
	if err := errors.Join(errAccess, errMarks, errLimit, errStandby, errHost); err != nil {
		return err
	}

	theirs, _ := readNetfilter(ctx, p.services) // after an error, no rule counts as being there
	p.compareRules(&own, &theirs)

	if limit.Rate > 0 {
		p.object(`the rate limit needs BPF: write it for nftables, and remove it with "drover acl limit"`)
	}

	for _, s := range p.services {
		if err := active.CheckForKernel(s.Service, s.Destinations...); err != nil {
			p.Obstacles = append(p.Obstacles, s.ServiceKey.String()+": "+err.Error())
		}

		timeouts, err := table.ServiceTimeouts(s.ServiceKey)
		if err == nil && timeouts != (lvs.ServiceTimeouts{}) {
			p.object(`the own timeouts of %s need BPF: ip_vs has only those of "ipvsadm --set"`, s.ServiceKey)
		}
	}

	p.checkAddresses(host.Addresses, standby, doctor.ForwardingOff)
	helped, _ := ipvs.FTPPorts() // after an error, the helper counts as missing
	p.checkFTP(host.Addresses, helped)

	if tracked, _ := sysctl.Get("net/ipv4/vs/conntrack"); tracked != "" && tracked != "0" {
		p.object("net.ipv4.vs.conntrack is on, but conntrack has not seen the open connections: a firewall may drop their packets as invalid")
	}

	return nil
}

// checkFTP objects to FTP by NAT on a port for which ip_vs has no helper. BPF has its own.
func (p *migratePlan) checkFTP(assigned []netip.Addr, helped []uint16) {
	facts := doctor.Facts{Director: doctor.Director{Services: p.services}}
	for _, a := range assigned {
		facts.Host.Addresses = append(facts.Host.Addresses, doctor.Address{Prefix: netip.PrefixFrom(a, a.BitLen())})
	}

	for _, at := range facts.NeedFTPHelper(lvs.Masquerade) {
		if !slices.Contains(helped, at.Port()) {
			p.object(`passive FTP through %s would fail: run "modprobe ip_vs_ftp", and add the module to /etc/modules-load.d`, at)
		}
	}
}

// compareRules objects to each rule of BPF that the firewall does not have.
func (p *migratePlan) compareRules(own, theirs *netfilter) {
	missing := map[string]bool{}
	for _, line := range theirs.commands() {
		missing[line] = true
	}

	onlyInFirewall := len(missing)
	for _, line := range own.commands() {
		if _, found := missing[line]; !found {
			p.object("needs BPF, and netfilter has no such rule: %s", line)
		} else if missing[line] {
			missing[line] = false
			onlyInFirewall--
		}
	}

	if onlyInFirewall > 0 {
		p.Notes = append(p.Notes, "The firewall will apply to balanced packets, with "+human.Count(onlyInFirewall, "rule")+` that BPF lacks: see "drover acl import --dry-run".`)
	}
	if len(own.access)+len(own.marks) > 0 {
		p.Afterwards = append(p.Afterwards, `If you have run "drover save --boot", run it again: ip_vs refuses a saved file that has access or mark rules.`)
	}
}

// checkAddresses objects to services that ip_vs would treat differently because of the host's addresses and sysctls.
func (p *migratePlan) checkAddresses(assigned, standby []netip.Addr, forwardingOff func(lvs.Family) string) {
	once := func(list *[]string, text string) {
		if !slices.Contains(*list, text) {
			*list = append(*list, text)
		}
	}

	remoteNAT := func(d lvs.Destination) bool {
		return d.Forwarding == lvs.Masquerade && !slices.Contains(assigned, d.Addr.Addr())
	}
	for _, s := range p.services {
		setting := forwardingOff(s.Family)
		if setting != "" && slices.ContainsFunc(s.Destinations, remoteNAT) {
			once(&p.Obstacles, `NAT replies would be dropped: run "sysctl -w `+setting+`=1"`)
		}

		switch vip := s.Addr.Addr(); {
		case s.Mark != 0:
		case slices.Contains(assigned, vip) && slices.Contains(standby, vip):
			once(&p.Objections, vip.String()+" is on standby, but ip_vs would balance it: remove the address")
		case !slices.Contains(assigned, vip) && !slices.Contains(standby, vip):
			once(&p.Objections,
				"this host lacks the address "+vip.String()+", so ip_vs would not balance it: add it to an interface")
		}
	}
}

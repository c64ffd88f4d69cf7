package examine

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// watchRouters starts to listen to keepalived's VRRP. The function that it returns waits for the end of that, and adds
// the findings.
func watchRouters(ctx context.Context, r *Report, c *vrrpconf.VRRP) (finish func()) {
	if len(c.Instances) == 0 {
		return func() {}
	}

	var adverts []capturedAdvert
	var h *host
	done := make(chan error, 1)
	go func() {
		var err error
		adverts, err = listen(ctx)
		if err == nil {
			h, err = readHost() // a VIP may have moved meanwhile
		}
		done <- err
	}()

	return func() {
		if err := <-done; err != nil {
			r.incomplete(err)
			return
		}
		examineRouters(r, c, h, adverts)
	}
}

func examineRouters(r *Report, c *vrrpconf.VRRP, h *host, adverts []capturedAdvert) {
	tracks := c.Tracks()
	for i := range c.Instances {
		in := &c.Instances[i]
		if in.Interface != "" && h.link(in.Interface).index == 0 { // examineFile reports that
			continue
		}

		router := newRouter(in, h, adverts)
		router.examine(r, tracks[in.Name])

		if router.holds && len(router.theirs) == 0 {
			r.Skip("the other directors: a BACKUP is silent, so run the doctor there too", "其他调度器：BACKUP 不发送通告，请在那里也运行一次诊断")
		}
	}

	if len(c.Scripts) > 0 {
		r.Skip("the scripts of vrrp_script: the doctor runs none, and sees only their effect on the priority",
			"vrrp_script 的脚本：诊断不会运行它们，只能看到它们对优先级的影响")
	}
}

// A router is one of keepalived's VRRP instances, with the adverts that concern it.
type router struct {
	*vrrpconf.Instance
	expected vrrp.Expected
	holds    bool             // the host has its first VIP
	ours     []capturedAdvert // in the order of time
	theirs   map[netip.Addr][]capturedAdvert
}

func newRouter(in *vrrpconf.Instance, h *host, adverts []capturedAdvert) *router {
	r := &router{Instance: in, expected: expectedOf(in), theirs: map[netip.Addr][]capturedAdvert{}}
	r.holds = len(in.VIPs) > 0 && h.holds(in.VIPs[0].Prefix.Addr())

	index := h.link(in.Interface).index
	for _, a := range adverts {
		otherLink := a.index != index && in.Interface != ""
		if otherLink ||
			lvs.FamilyOf(a.Source) != in.Family ||
			a.advert.Priority == 0 ||
			!r.expected.Concerns(a.advert) {
			continue
		}

		switch own := a.Source == in.Source || h.holds(a.Source); {
		case own && a.outgoing && a.advert.VRID == r.expected.VRID:
			r.ours = append(r.ours, a)
		case !own:
			r.theirs[a.Source] = append(r.theirs[a.Source], a)
		}
	}

	return r
}

func expectedOf(in *vrrpconf.Instance) vrrp.Expected {
	e := vrrp.Expected{VRID: uint8(in.VRID), Version: in.Version, Interval: in.Advert}
	for _, vip := range in.VIPs {
		e.Addresses = append(e.Addresses, vip.Prefix.Addr())
	}

	for _, p := range in.Peers {
		e.Peers = append(e.Peers, vrrp.Peer{Addr: p.Addr})
	}

	if in.Auth != nil {
		e.Auth = vrrp.AuthPass
		if in.Auth.AH {
			e.Auth = vrrp.AuthAH
		}
		copy(e.Password[:], in.Auth.Password)
	}

	return e
}

func (r *router) values(more status.Values) status.Values {
	v := status.Values{"instance": r.Name, "interface": r.Interface, "seconds": strconv.Itoa(int(listenTime.Seconds()))}
	if len(r.VIPs) > 0 {
		v["vip"] = r.VIPs[0].Prefix.Addr().String()
	}
	maps.Copy(v, more)
	return v
}

// examine adds what the adverts show to be wrong. track has the trackers of the instance and its sync group.
func (r *router) examine(report *Report, track *vrrpconf.Track) {
	for _, sender := range slices.SortedFunc(maps.Keys(r.theirs), netip.Addr.Compare) {
		r.examinePeer(report, r.theirs[sender])
	}

	switch {
	case len(r.ours) > 0:
		r.examineTrackers(report, track)
	case r.Advert >= listenTime:
		report.Skip("VRRP of "+r.Name+": its advert_int is longer than the doctor listens", r.Name+" 的 VRRP：advert_int 比诊断的监听时间长")
	case len(r.theirs) > 0 && !r.holds, len(r.VIPs) == 0:
	case r.holds:
		report.Add(problem.AdvertsUnsent, r.values(nil))
	default:
		report.Add(problem.NoAdverts, r.values(nil))
	}
}

func (r *router) examinePeer(report *Report, theirs []capturedAdvert) {
	last := theirs[len(theirs)-1]
	m := r.expected.Mismatch(&last.Datagram, last.advert)
	otherGroup := last.Destination.IsMulticast() && (len(r.Peers) > 0 || last.Destination != r.Multicast)
	if m.Setting == "" && otherGroup {
		m = vrrp.Mismatch{Sender: last.Source, Ours: r.Multicast.String(), Theirs: last.Destination.String()}
		m.Setting = "vrrp_mcast_group4"
		if r.Family == lvs.IPv6 {
			m.Setting = "vrrp_mcast_group6"
		}
	}

	switch {
	case m.Foreign && otherGroup: // each group has its own IDs
	case m.Foreign:
		report.Add(problem.RouterIDTaken, r.values(problem.MismatchValues(m, r.expected.VRID)))
	case m.Setting != "":
		report.Add(problem.SettingDiffers, r.values(problem.MismatchValues(m, r.expected.VRID)))
	case overlap(r.ours, theirs) > r.Advert/2:
		r.twoMasters(report, last)
	}
}

// overlap returns for how long both senders have sent adverts. Around a failover that is close to zero.
func overlap(a, b []capturedAdvert) time.Duration {
	if len(a) == 0 || len(b) == 0 {
		return 0
	}
	begin := slices.MaxFunc([]time.Time{a[0].At, b[0].At}, time.Time.Compare)
	return slices.MinFunc([]time.Time{a[len(a)-1].At, b[len(b)-1].At}, time.Time.Compare).Sub(begin)
}

// twoMasters blames the director that should have yielded (RFC 9568, Section 6.4.3).
func (r *router) twoMasters(report *Report, theirs capturedAdvert) {
	ours := r.ours[len(r.ours)-1]
	v := status.Values{
		"peer":    theirs.Source.String(),
		"ours":    strconv.Itoa(int(ours.advert.Priority)),
		"theirs":  strconv.Itoa(int(theirs.advert.Priority)),
		"command": "iptables -I INPUT -p 112 -j ACCEPT",
	}

	if r.Family == lvs.IPv6 {
		v["command"] = "ip6tables -I INPUT -p 112 -j ACCEPT"
	}
	if ours.advert.Priority > theirs.advert.Priority ||
		ours.advert.Priority == theirs.advert.Priority && theirs.Source.Less(ours.Source) {
		v["machine"] = v["peer"]
	}

	report.Add(problem.AdvertsLost, r.values(v))
}

// examineTrackers infers a failing tracker from the priority that a MASTER advertises, without running a script.
func (r *router) examineTrackers(report *Report, track *vrrpconf.Track) {
	healthy := r.Priority
	names := []string(nil)
	for _, t := range slices.Concat(track.Scripts, track.Processes, track.Interfaces, track.BFD) {
		if t.Reverse { // its state in a healthy site is not known
			return
		}

		if t.Weight != 0 {
			healthy = healthy + max(t.Weight, 0)
			names = append(names, t.Name)
		}
	}

	if len(names) == 0 ||
		r.Priority == vrrp.OwnerPriority ||
		slices.ContainsFunc(track.Files, func(t vrrpconf.Tracked) bool { return t.Weight != 0 }) {
		return
	}

	healthy = min(healthy, vrrp.OwnerPriority-1)
	if len(r.ours) > 1 &&
		r.holds &&
		!slices.ContainsFunc(r.ours, func(a capturedAdvert) bool { return int(a.advert.Priority) >= healthy }) {
		report.Add(problem.TrackerTooLight, r.values(status.Values{
			"priority": strconv.Itoa(int(r.ours[len(r.ours)-1].advert.Priority)),
			"healthy":  strconv.Itoa(healthy),
			"trackers": strings.Join(names, ", "),
		}))
	}
}

package failover

import (
	"encoding/json"
	"io"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/net/announce"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// dumpedRouter is a virtual router in keepalived's JSON dump, with the same field names and order.
type dumpedRouter struct {
	Data  dumpedData  `json:"data"`
	Stats dumpedStats `json:"stats"`
}

type dumpedData struct {
	Name              string   `json:"iname"`
	DontTrackPrimary  int      `json:"dont_track_primary"`
	SkipCheckAddr     int      `json:"skip_check_adv_addr"`
	Strict            int      `json:"strict_mode"`
	VMACInterface     string   `json:"vmac_ifname"`
	Interface         string   `json:"ifp_ifname"`
	MasterPriority    int      `json:"master_priority"`
	LastTransition    float64  `json:"last_transition"`
	GARPDelay         float64  `json:"garp_delay"`
	GARPRefresh       float64  `json:"garp_refresh"`
	GARPRepeat        int      `json:"garp_rep"`
	GARPRefreshRepeat int      `json:"garp_refresh_rep"`
	GARPLowerDelay    float64  `json:"garp_lower_prio_delay"`
	GARPLowerRepeat   int      `json:"garp_lower_prio_rep"`
	LowerNoAdvert     int      `json:"lower_prio_no_advert"`
	HigherSend        int      `json:"higher_prio_send_advert"`
	VRID              int      `json:"vrid"`
	BasePriority      int      `json:"base_priority"`
	Priority          int      `json:"effective_priority"`
	VIPsSet           bool     `json:"vipset"`
	Promote           bool     `json:"promote_secondaries"`
	Advert            float64  `json:"adver_int"`
	MasterAdvert      float64  `json:"master_adver_int"`
	Accept            int      `json:"accept"`
	NoPreempt         bool     `json:"nopreempt"`
	PreemptDelay      float64  `json:"preempt_delay"`
	State             int      `json:"state"`
	WantState         int      `json:"wantstate"`
	Version           int      `json:"version"`
	SMTPAlert         bool     `json:"smtp_alert"`
	NotifyDeleted     bool     `json:"notify_deleted"`
	ScriptBackup      string   `json:"script_backup,omitempty"`
	ScriptMaster      string   `json:"script_master,omitempty"`
	ScriptFault       string   `json:"script_fault,omitempty"`
	ScriptStop        string   `json:"script_stop,omitempty"`
	ScriptDeleted     string   `json:"script_deleted,omitempty"`
	Script            string   `json:"script,omitempty"`
	ScriptLower       string   `json:"script_master_rx_lower_pri,omitempty"`
	VIPs              []string `json:"vips,omitempty"`
	Excluded          []string `json:"evips,omitempty"`
	Routes            []string `json:"vroutes,omitempty"`
	Rules             []string `json:"vrules,omitempty"`
	Interfaces        []string `json:"track_ifp,omitempty"`
	Scripts           []string `json:"track_script,omitempty"`
	AuthType          int      `json:"auth_type"`
	AuthData          string   `json:"auth_data,omitempty"`
}

type dumpedStats struct {
	Received       uint64 `json:"advert_rcvd"`
	Sent           uint64 `json:"advert_sent"`
	BecameMaster   uint64 `json:"become_master"`
	ReleasedMaster uint64 `json:"release_master"`
	Length         uint64 `json:"packet_len_err"`
	Interval       uint64 `json:"advert_interval_err"`
	TTL            uint64 `json:"ip_ttl_err"`
	Type           uint64 `json:"invalid_type_rcvd"`
	AddressList    uint64 `json:"addr_list_err"`
	AuthType       uint64 `json:"invalid_authtype"`
	AuthMismatch   uint64 `json:"authtype_mismatch"`
	AuthFailure    uint64 `json:"auth_failure"`
	ZeroReceived   uint64 `json:"pri_zero_rcvd"`
	ZeroSent       uint64 `json:"pri_zero_sent"`
}

// WriteJSON writes keepalived's JSON dump (SIGRTMIN+2), for the exporters that read it.
func (m *Manager) WriteJSON(w io.Writer) error {
	all := []dumpedRouter{}
	routers := m.runner.Status()
	m.forEachInstance(routers, func(c *config.Config, in *vrrpconf.Instance, s *vrrp.Status, scripts []string) {
		all = append(all, dumpedRouter{dataOf(c, in, s, scripts), statsOf(&s.Stats)})
	})

	return json.NewEncoder(w).Encode(all)
}

// dataOf returns a virtual router's settings and state, as keepalived's dumps show them.
func dataOf(c *config.Config, in *vrrpconf.Instance, s *vrrp.Status, scripts []string) dumpedData {
	d := dumpedData{
		Name:              in.Name,
		DontTrackPrimary:  boolToInt(in.DontTrackDevice),
		SkipCheckAddr:     boolToInt(in.SkipCheckAddr),
		Strict:            boolToInt(in.Strict),
		Interface:         in.Interface,
		LastTransition:    float64(s.Since.UnixMicro()) / 1e6,
		GARPDelay:         in.GARP.Delay.Seconds(),
		GARPRefresh:       in.GARP.Refresh.Seconds(),
		GARPRepeat:        in.GARP.Repeat,
		GARPRefreshRepeat: in.GARP.RefreshRepeat,
		GARPLowerDelay:    in.GARP.LowerDelay.Seconds(),
		GARPLowerRepeat:   in.GARP.LowerRepeat,
		LowerNoAdvert:     boolToInt(in.LowerNoAdvert),
		HigherSend:        boolToInt(in.HigherSend),
		VRID:              in.VRID,
		BasePriority:      in.Priority,
		Priority:          s.Priority,
		VIPsSet:           s.State == vrrp.Master,
		Promote:           in.Promote,
		Advert:            in.Advert.Seconds(),
		MasterAdvert:      s.LastAdvert.Interval.Seconds(),
		Accept:            boolToInt(!in.NoAccept),
		NoPreempt:         in.NoPreempt,
		PreemptDelay:      in.PreemptDelay.Seconds(),
		State:             int(s.State),
		WantState:         int(s.State),
		Version:           in.Version,
		SMTPAlert:         in.SMTPAlert,
		NotifyDeleted:     in.Notify.ReportDeleted,
		Scripts:           scripts,
	}

	if s.State == vrrp.Backup {
		d.MasterPriority = int(s.LastAdvert.Priority)
	}

	if in.Auth != nil {
		d.AuthType = int(vrrp.AuthPass)
		d.AuthData = in.Auth.Password
		if in.Auth.AH {
			d.AuthType = int(vrrp.AuthAH)
		}
	}

	n := &in.Notify
	d.ScriptBackup = n.Backup.Quoted()
	d.ScriptMaster = n.Master.Quoted()
	d.ScriptFault = n.Fault.Quoted()
	d.ScriptStop = n.Stop.Quoted()
	d.ScriptDeleted = n.Deleted.Quoted()
	d.Script = n.Any.Quoted()
	d.ScriptLower = n.LowerPriority.Quoted()

	res := resourcesOf(in, c)
	if in.HasIPVLAN() {
		res.VMACs = append(res.VMACs, ipvlanOf(in))
	}

	if i := slices.IndexFunc(res.VMACs, func(v announce.VMAC) bool { return v.Base == in.Interface }); i >= 0 {
		d.VMACInterface = res.VMACs[i].Name
		d.Interface = res.VMACs[i].Name
	}

	// resourcesOf lists the addresses in this order too.
	for i, v := range slices.Concat(in.VIPs, in.Excluded) {
		text := vipText(&res, &v, &res.Addresses[i], s.State == vrrp.Master)
		if i < len(in.VIPs) {
			d.VIPs = append(d.VIPs, text)
		} else {
			d.Excluded = append(d.Excluded, text)
		}
	}

	for i := range in.Routes {
		d.Routes = append(d.Routes, routeText(&in.Routes[i]))
	}

	for i := range in.Rules {
		d.Rules = append(d.Rules, ruleText(&in.Rules[i]))
	}

	for _, t := range in.Track.Interfaces {
		d.Interfaces = append(d.Interfaces, t.Name)
	}

	return d
}

func boolToInt(yes bool) int {
	if yes {
		return 1
	}
	return 0
}

func statsOf(s *vrrp.Stats) dumpedStats {
	return dumpedStats{
		Received:       s.Received,
		Sent:           s.Sent,
		BecameMaster:   s.BecameMaster,
		ReleasedMaster: s.ReleasedMaster,
		Length:         s.Faults[vrrp.FaultLength],
		Interval:       s.Faults[vrrp.FaultInterval],
		TTL:            s.Faults[vrrp.FaultTTL],
		Type:           s.Faults[vrrp.FaultType],
		AddressList:    s.Faults[vrrp.FaultAddressList],
		AuthType:       s.Faults[vrrp.FaultAuthType],
		AuthMismatch:   s.Faults[vrrp.FaultAuthMatch],
		AuthFailure:    s.Faults[vrrp.FaultAuth],
		ZeroReceived:   s.ZeroReceived,
		ZeroSent:       s.ZeroSent,
	}
}

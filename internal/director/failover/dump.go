package failover

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/dump"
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

// forEachInstance calls f with each virtual router's configuration, status and tracked script commands.
func (m *Manager) forEachInstance(
	states []vrrp.Status, f func(*config.Config, *vrrpconf.Instance, *vrrp.Status, []string),
) {
	m.mu.Lock()
	c := m.config
	instances := m.instances
	m.mu.Unlock()

	for i := range states {
		at := slices.IndexFunc(instances, func(in vrrpconf.Instance) bool { return in.Name == states[i].Name })
		if at >= 0 {
			f(c, &instances[at], &states[i], m.trackers.scriptCommands(&instances[at]))
		}
	}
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

// WriteStats writes keepalived's dump of VRRP statistics (SIGUSR2).
func (m *Manager) WriteStats(w io.Writer) error { return m.writeStats(w, m.runner.Status()) }

// WriteAndClearStats is WriteStats, and resets the statistics (STATS_CLEAR).
func (m *Manager) WriteAndClearStats(w io.Writer) error {
	return m.writeStats(w, m.runner.StatusAndClear())
}

func (m *Manager) writeStats(w io.Writer, states []vrrp.Status) error {
	var out strings.Builder
	m.forEachInstance(states, func(_ *config.Config, in *vrrpconf.Instance, s *vrrp.Status, _ []string) {
		n := statsOf(&s.Stats)

		fmt.Fprintf(&out, "VRRP Instance: %s\n", in.Name)
		fmt.Fprintf(&out, "  Advertisements:\n    Received: %d\n    Sent: %d\n", n.Received, n.Sent)
		fmt.Fprintf(&out, "  Became master: %d\n  Released master: %d\n", n.BecameMaster, n.ReleasedMaster)
		fmt.Fprintf(&out, "  Packet Errors:\n    Length: %d\n    TTL: %d\n", n.Length, n.TTL)
		fmt.Fprintf(&out, "    Invalid Type: %d\n    Advertisement Interval: %d\n    Address List: %d\n",
			n.Type, n.Interval, n.AddressList)
		fmt.Fprintf(&out, "  Authentication Errors:\n    Invalid Type: %d\n    Type Mismatch: %d\n    Failure: %d\n",
			n.AuthType, n.AuthMismatch, n.AuthFailure)
		fmt.Fprintf(&out, "  Priority Zero:\n    Received: %d\n    Sent: %d\n", n.ZeroReceived, n.ZeroSent)
	})

	_, err := io.WriteString(w, out.String())
	return err
}

// WriteData writes keepalived's data dump (SIGUSR1): the global definitions, the virtual routers and their scripts.
func (m *Manager) WriteData(w io.Writer) error {
	var out strings.Builder

	m.mu.Lock()
	c := m.config
	m.mu.Unlock()

	if c != nil {
		if err := dump.Global(&out, c); err != nil {
			return err
		}
	}

	out.WriteString("------< VRRP Topology >------\n")

	states := map[string]vrrp.State{}
	routers := m.runner.Status()
	m.forEachInstance(routers, func(c *config.Config, in *vrrpconf.Instance, s *vrrp.Status, scripts []string) {
		d := dataOf(c, in, s, scripts)
		writeTopology(&out, in, s, &d, s.SyncGroup)
		states[in.Name] = s.State
	})

	if c != nil {
		writeGroups(&out, c.VRRP.Groups, states)
	}

	m.trackers.writeScripts(&out)

	_, err := io.WriteString(w, out.String())
	return err
}

// DumpConfig writes the virtual routers of a configuration in the format of WriteData, without runtime state.
func DumpConfig(w io.Writer, c *config.Config) error {
	var out strings.Builder
	if len(c.VRRP.Instances) > 0 {
		out.WriteString("------< VRRP Topology >------\n")
	}

	for i := range c.VRRP.Instances {
		in := &c.VRRP.Instances[i]
		s := vrrp.Status{Instance: instanceOf(in, c), Priority: in.Priority}
		d := dataOf(c, in, &s, nil)
		writeTopology(&out, in, &s, &d, s.SyncGroup)
	}

	idle := &trackers{config: c}
	idle.writeScripts(&out)

	_, err := io.WriteString(w, out.String())
	return err
}

// writeScripts writes the section of the data dump that lists each vrrp_script. A running director leaves
// out the scripts that it never runs, as keepalived does: an exporter would report them as failed.
func (t *trackers) writeScripts(out *strings.Builder) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if t.config == nil || len(t.config.VRRP.Scripts) == 0 {
		return
	}

	out.WriteString("------< VRRP Scripts >------\n")

	for _, s := range t.config.VRRP.Scripts {
		state := t.scripts[s.Name]
		if t.scripts == nil {
			// DumpConfig has no states, and lists every script.
			state = &scriptState{}
		} else if state == nil {
			continue
		}

		fmt.Fprintf(out, " VRRP Script = %s\n", s.Name)
		fmt.Fprintf(out, "   Command = %s\n", s.Script.Quoted())
		fmt.Fprintf(out, "   Interval = %v sec\n", s.Interval.Seconds())
		fmt.Fprintf(out, "   Timeout = %v sec\n", s.Timeout.Seconds())
		fmt.Fprintf(out, "   Weight = %d\n", s.Weight)
		fmt.Fprintf(out, "   Rise = %d\n", s.Rise)
		fmt.Fprintf(out, "   Fall = %d\n", s.Fall)
		fmt.Fprintf(out, "   Status = %s\n", either(state.healthy, "GOOD", "BAD"))
		fmt.Fprintf(out, "   State = %s\n", either(state.running > 0, "running", "idle"))
	}
}

// scriptCommands returns the commands of the scripts that an instance tracks, quoted as in keepalived's dumps.
func (t *trackers) scriptCommands(in *vrrpconf.Instance) []string {
	t.mu.Lock()
	defer t.mu.Unlock()

	var all []string
	for _, tracked := range in.Track.Scripts {
		for _, s := range t.config.VRRP.Scripts {
			if s.Name == tracked.Name && s.Script != nil {
				all = append(all, s.Script.Quoted())
			}
		}
	}

	return all
}

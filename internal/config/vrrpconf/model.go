package vrrpconf

import (
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
)

// VRRP holds the VRRP part of a configuration, with defaults and limits applied.
type VRRP struct {
	Defaults  VRRPDefaults
	Instances []Instance
	Groups    []SyncGroup
	Scripts   []TrackScript
	Files     []TrackFile
	Processes []TrackProcess

	StaticAddresses []VIP
	StaticRoutes    []Route
	StaticRules     []Rule
	TrackGroups     []TrackGroup
	GARPGroups      []GARPGroup
	Delays          []InterfaceDelay // interface_up_down_delays
}

// VRRPDefaults holds the VRRP settings of global_defs, which apply unless an instance overrides them.
type VRRPDefaults struct {
	Version            int // 2 or 3
	Strict             bool
	Multicast4         netip.Addr // 224.0.0.18
	Multicast6         netip.Addr // ff02::12
	Interface          string     // default_interface: of static addresses
	GARP               GARP
	DownTimerAdverts   int
	GARPInterval       time.Duration // between the gratuitous ARPs of an interface
	GNAInterval        time.Duration // between its unsolicited neighbour advertisements
	LowerPrioNoAdvert  bool
	HigherPrioSend     bool
	SkipCheckAddr      bool
	ChecksumAsV2       bool // v3_checksum_as_v2
	CheckUnicastSource bool
	NotifyPriority     bool // vrrp_notify_priority_changes
	DynamicInterfaces  bool
	LogUnknownVRIDs    bool
	VMACPrefix         string // vmac_prefix; empty: vrrp
	VMACAddrPrefix     string // vmac_addr_prefix, of VMACs on other interfaces
}

// GARP says when and how often an instance announces its addresses, by gratuitous ARP and unsolicited neighbour
// advertisements.
type GARP struct {
	Delay          time.Duration // before the second set, after becoming MASTER; 0: no second set
	Repeat         int           // messages of a set
	LowerDelay     time.Duration // garp_lower_prio_delay: the same after an advert of lower priority
	LowerRepeat    int
	Refresh        time.Duration // while MASTER; 0: never
	RefreshRepeat  int
	ExtraInterface time.Duration // garp_extra_if: on the other interfaces of VIPs; 0: never
	ExtraAll       bool          // on all of them, not VMACs alone
}

// An Instance is a vrrp_instance block: a virtual router.
type Instance struct {
	At          syntax.Position
	Name        string
	WrittenName string // the name's original bytes, if they are not UTF-8
	Interface   string
	VRID        int
	Family      lvs.Family
	Version     int  // 2 or 3
	Priority    int  // 1 to 255; 255 owns the addresses
	Master      bool // state MASTER: begins as MASTER where it owns the addresses
	Advert      time.Duration
	Auth        *Authentication

	VIPs     []VIP
	Excluded []VIP // virtual_ipaddress_excluded
	Routes   []Route
	Rules    []Rule

	NoPreempt        bool
	PreemptDelay     time.Duration
	DownTimerAdverts int // advert intervals until a backup takes over
	GARP             GARP

	Source          netip.Addr // mcast_src_ip or unicast_src_ip; invalid: the interface's
	TrackSource     bool
	Multicast       netip.Addr // the destination of adverts if there are no Peers
	Peers           []Peer     // unicast_peer
	UnicastTTL      int        // -1: not set
	FaultNoPeer     bool       // unicast_fault_no_peer
	CheckSource     bool       // check_unicast_src
	OldChecksum     string     // old_unicast_checksum: "", "always" or "never"
	ChecksumAsV2    bool       // v3_checksum_as_v2
	IgnoreAdverts   bool       // owner_ignore_adverts
	VMAC            *VMAC      // use_vmac, use_ipvlan
	VMACAddresses   bool       // use_vmac_addr
	VRF             string
	Strict          bool
	NoAccept        bool
	LowerNoAdvert   bool // lower_prio_no_advert
	HigherSend      bool // higher_prio_send_advert
	SkipCheckAddr   bool
	DontTrackDevice bool // dont_track_primary
	Promote         bool // promote_secondaries

	Track     Track
	Notify    Notify
	SMTPAlert bool
}

// Authentication is the authentication of VRRP version 2 (RFC 2338, Section 5.3.6), which RFC 3768 removed.
type Authentication struct {
	AH       bool
	Password string // 8 bytes at most
}

// A Peer is a line of unicast_peer.
type Peer struct {
	Addr           netip.Addr
	MinTTL, MaxTTL int // the accepted TTLs of its adverts
}

// A VMAC is a macvlan or ipvlan interface that a VRRP instance creates for itself.
type VMAC struct {
	At     syntax.Position
	IPVLAN bool
	Name   string // empty: chosen automatically
	MAC    string // empty: derived from the VRID, RFC 9568, Section 7.3
	Addr   netip.Prefix
	Mode   string // of IPVLAN: bridge, private or vepa
	Base   bool   // vmac_xmit_base: adverts use the underlying interface
	// On maps each underlying interface to the name of the VMAC on it: the instance's own interface, and the
	// interfaces of single addresses.
	On map[string]string
}

// Notify holds the scripts that run when an instance or a sync group changes state.
type Notify struct {
	Any, Master, Backup, Fault, Stop, Deleted *syntax.Script
	LowerPriority                             *syntax.Script // notify_master_rx_lower_pri
	ReportDeleted                             bool           // notify_deleted: report DELETED instead of FAULT
	Priority                                  bool           // notify_priority_changes
}

// A SyncGroup is a vrrp_sync_group block: instances that are MASTER together.
type SyncGroup struct {
	At              syntax.Position
	Name            string
	Members         []string
	Track           Track
	TrackingWeights bool // sync_group_tracking_weight
	Notify          Notify
	SMTPAlert       bool
}

package datapath

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"sync/atomic"

	"github.com/cilium/ebpf"
)

// A Tune is a setting of the data path: one of ip_vs's sysctls net.ipv4.vs.* by its name
// (Documentation/networking/ipvs-sysctl.rst), or one of Drover's own.
type Tune struct {
	Name    string `json:"name"`
	Value   int32  `json:"value"`
	Default int32  `json:"default"`
	Min     int32  `json:"least"`
	Max     int32  `json:"most"`
	Unit    string `json:"unit,omitempty"`
	Meaning string `json:"meaning"`
	Takes   string `json:"takes,omitempty"` // the range in words, where the minimum and maximum would mislead

	row  directorTune
	mode bool // a defence mode, which the timer switches between 1 and 2
}

// IsSwitch reports whether the setting is a boolean: off at 0 and on at any other value, as in ip_vs.
func (t Tune) IsSwitch() bool { return t.Min == math.MinInt32 }

// Range describes the accepted values, for messages and help.
func (t Tune) Range() string {
	text := fmt.Sprintf("%d..%d", t.Min, t.Max)
	switch {
	case t.Takes != "":
		return t.Takes
	case t.IsSwitch():
		text = "0 or not 0"
	}

	if t.Unit != "" {
		text += " " + t.Unit
	}

	return text
}

// SavedValue returns the value to write when the settings are saved. The defences drop_entry,
// drop_packet and secure_tcp switch from 1 to 2 by themselves when memory is low, so their 2 is
// saved as 1.
func (t Tune) SavedValue() int32 {
	if t.mode && t.Value == 2 {
		return 1
	}
	return t.Value
}

// longestExpiration is the longest interval that the 32-bit millisecond clock can measure, in seconds: 24 days.
const longestExpiration = math.MaxInt32 / 1000

// tunes lists all supported settings, sorted by name.
var tunes = []Tune{
	{
		Name:    "am_droprate",
		row:     directorTuneTUNE_AM_DROPRATE,
		Default: 10,
		Max:     math.MaxInt32,
		Meaning: "with drop_packet 3, drop every Nth new connection; 0: none",
	},
	{
		Name:    "amemthresh",
		row:     directorTuneTUNE_AMEMTHRESH,
		Default: 1024,
		Max:     math.MaxInt32,
		Unit:    "entries",
		Meaning: "memory counts as scarce if the connection table has fewer free entries than this",
	},
	{
		Name:    "batch_rate",
		row:     directorTuneTUNE_BATCH_RATE,
		Default: 25_000,
		Max:     math.MaxInt32,
		Unit:    "a second",
		Meaning: "a CPU that gets so many new connections for a service schedules them by itself; 0: never (not in ip_vs)",
	},
	{
		Name:    "conn_reuse_mode",
		row:     directorTuneTUNE_CONN_REUSE_MODE,
		Default: 1,
		Min:     math.MinInt32,
		Max:     math.MaxInt32,
		Takes:   "any; 0 to 3 differ",
		Meaning: "SYN on an old connection: 0 its server, 1 a new one after TIME_WAIT or CLOSE, 2 and 3 after FIN_WAIT too",
	},
	{
		Name:    "drop_entry",
		row:     directorTuneTUNE_DROP_ENTRY,
		Max:     3,
		mode:    true,
		Meaning: "end half-open connections: 0 never, 1 when memory is scarce (2: it is now), 3 always",
	},
	{
		Name:    "drop_packet",
		row:     directorTuneTUNE_DROP_PACKET,
		Max:     3,
		mode:    true,
		Meaning: "drop new connections by a rate: 0 never, 1 when memory is scarce (2: it is now), 3 always",
	},
	{
		Name:    "expire_nodest_conn",
		row:     directorTuneTUNE_EXPIRE_NODEST_CONN,
		Min:     math.MinInt32,
		Max:     math.MaxInt32,
		Meaning: "end a deleted server's connections within seconds or at the next packet; 0: only drop their packets",
	},
	{
		Name:    "expire_quiescent_template",
		row:     directorTuneTUNE_EXPIRE_QUIESCENT_TEMPLATE,
		Min:     math.MinInt32,
		Max:     math.MaxInt32,
		Meaning: "persistent clients leave a server of weight 0",
	},
	{
		Name:    "half_open_max",
		row:     directorTuneTUNE_HALF_OPEN_MAX,
		Default: 50,
		Min:     1,
		Max:     100,
		Unit:    "%",
		Meaning: "share of the connection table that half-open connections may fill (not in ip_vs)",
	},
	{
		Name:    "lblc_expiration",
		row:     directorTuneTUNE_LBLC_EXPIRATION,
		Default: 86400,
		Max:     longestExpiration,
		Unit:    "s",
		Meaning: "lblc forgets a destination after this time without use",
	},
	{
		Name:    "lblcr_expiration",
		row:     directorTuneTUNE_LBLCR_EXPIRATION,
		Default: 86400,
		Max:     longestExpiration,
		Unit:    "s",
		Meaning: "lblcr removes a server from a set that did not change for this time",
	},
	{
		Name:    "pmtu_disc",
		row:     directorTuneTUNE_PMTU_DISC,
		Default: 1,
		Min:     math.MinInt32,
		Max:     math.MaxInt32,
		Meaning: "tunnels copy the DF flag, and clients learn the path MTU; 0: routers may fragment",
	},
	{
		Name:    "reschedule_conn",
		row:     directorTuneTUNE_RESCHEDULE_CONN,
		Default: 1,
		Min:     math.MinInt32,
		Max:     math.MaxInt32,
		Meaning: "a client that reuses its port leaves a deleted server, with TCP also one of weight 0 (not in ip_vs)",
	},
	{
		Name:    "run_estimation",
		row:     directorTuneTUNE_RUN_ESTIMATION,
		Default: 1,
		Min:     math.MinInt32,
		Max:     math.MaxInt32,
		Meaning: "estimate the rates of ipvsadm --rate; 0: they stay as they are",
	},
	{
		Name:    "schedule_icmp",
		row:     directorTuneTUNE_SCHEDULE_ICMP,
		Min:     math.MinInt32,
		Max:     math.MaxInt32,
		Meaning: "send ICMP errors about a VIP's packets to a server even without a connection",
	},
	{
		Name:    "secure_tcp",
		row:     directorTuneTUNE_SECURE_TCP,
		Max:     3,
		mode:    true,
		Meaning: "protect connection states from forged packets: 0 never, 1 when memory is scarce (2: it is now), 3 always",
	},
	{
		Name:    "sloppy_sctp",
		row:     directorTuneTUNE_SLOPPY_SCTP,
		Min:     math.MinInt32,
		Max:     math.MaxInt32,
		Meaning: "any SCTP packet but ABORT may open a connection; 0: only an INIT",
	},
	{
		Name:    "sloppy_tcp",
		row:     directorTuneTUNE_SLOPPY_TCP,
		Min:     math.MinInt32,
		Max:     math.MaxInt32,
		Meaning: "any TCP packet but RST may open a connection; 0: only a SYN",
	},
	{
		Name:    syncVersion,
		row:     directorTuneTUNE_SYNC_VERSION,
		Default: 1,
		Max:     1,
		Meaning: "version of the sync protocol, from the next ipvsadm --start-daemon master; 0: as before Linux 2.6.39, IPv4 only",
	},
}

const syncVersion = "sync_version"

// SyncVersion returns the setting sync_version, which selects the version of IPVS's sync protocol. If no data path is
// loaded, it returns the default.
func SyncVersion() (int, error) {
	all := DefaultTunes()
	t, err := Open(false)
	if err == nil {
		all = t.Tunes()
		err = t.Close()
	}
	if err != nil && !errors.Is(err, ErrNotLoaded) {
		return 0, err
	}

	i := slices.IndexFunc(all, func(t Tune) bool { return t.Name == syncVersion })
	return int(all[i].Value), nil
}

func setDefaultTunes(c *directorControl) {
	for _, tune := range tunes {
		c.Tune[tune.row] = uint32(tune.Default)
	}
	c.Tunes = uint32(directorTuneTUNES)
}

// addTunes sets the defaults of settings that an older version's maps do not have yet.
func addTunes(controls *ebpf.Map) error {
	mapped, err := mapArray[directorControl](controls)
	if err != nil {
		return err
	}

	c := mapped.at(0)
	for _, tune := range tunes {
		if uint32(tune.row) >= c.Tunes {
			atomic.StoreUint32(&c.Tune[tune.row], uint32(tune.Default))
		}
	}

	atomic.StoreUint32(&c.Tunes, max(c.Tunes, uint32(directorTuneTUNES)))
	return mapped.close()
}

// Tunes returns all settings with their current values, sorted by name.
func (t *Table) Tunes() []Tune {
	all := slices.Clone(tunes)
	for i := range all {
		all[i].Value = int32(atomic.LoadUint32(&t.control.at(0).Tune[all[i].row]))
	}
	return all
}

// DefaultTunes returns all settings with their default values.
func DefaultTunes() []Tune {
	all := slices.Clone(tunes)
	for i := range all {
		all[i].Value = all[i].Default
	}
	return all
}

// FindTune returns the named setting with its default value. Errors: *UnknownTuneError, *NoTuneError.
func FindTune(name string) (Tune, error) {
	for _, tune := range DefaultTunes() {
		if tune.Name == name {
			return tune, nil
		}
	}

	if i := slices.IndexFunc(UnsupportedTunes, func(n NoTuneError) bool { return n.Name == name }); i >= 0 {
		return Tune{}, &UnsupportedTunes[i]
	}

	return Tune{}, &UnknownTuneError{name, nearestTune(name)}
}

// ParseTune returns the named setting with the parsed value. It returns FindTune's errors, or a *TuneRangeError.
func ParseTune(name, value string) (Tune, error) {
	tune, err := FindTune(name)
	if err != nil {
		return tune, err
	}

	n, err := strconv.ParseInt(value, 10, 32)
	if err != nil || int32(n) < tune.Min || int32(n) > tune.Max {
		return tune, &TuneRangeError{tune, value}
	}

	tune.Value = int32(n)
	return tune, nil
}

// SetTunes applies settings that ParseTune returned.
func (t *Table) SetTunes(to ...Tune) error {
	return t.change(func(tx *transaction) error {
		for _, tune := range to {
			tx.tunes[tune.row] = tune.Value
		}
		return nil
	})
}

// ResetTunes restores the default of every setting.
func (t *Table) ResetTunes() error { return t.SetTunes(DefaultTunes()...) }

// setTunes writes a transaction's settings to the control map.
func (t *Table) setTunes(to map[directorTune]int32) {
	for _, row := range slices.Sorted(maps.Keys(to)) {
		atomic.StoreUint32(&t.control.at(0).Tune[row], uint32(to[row]))
	}
}

package realserver

import (
	"errors"
	"slices"
)

// ErrNoSavedConfig means that this machine is not set up as a real server, or that an older version, which saved no
// Config, set it up.
var ErrNoSavedConfig = errors.New("what was asked of this real server is not known")

// SavedConfig returns the Config that the last Up applied, so that it can be applied again after a boot. path is the
// record file. A renamed interface has its present name. It returns ErrNoSavedConfig if there is none.
func SavedConfig(path string) (Config, error) {
	rec, err := readRecord(path)
	if err == nil && rec.Config == nil {
		err = ErrNoSavedConfig
	}
	if err != nil {
		return Config{}, err
	}

	cfg := *rec.Config
	cfg.Interfaces = rec.Roster.follow(cfg.Interfaces)
	cfg.Record = path

	if cfg.Tunnel == XDP {
		cfg.Hook = rec.Hooks.Asked
	}

	return cfg, nil
}

// saveConfig adds cfg to the file in which Up has recorded its changes, so that SavedConfig can return it.
func saveConfig(cfg Config) error {
	rec, err := readRecord(cfg.Record)
	if err != nil {
		return err
	}

	rec.Config = &cfg
	rec.Roster = rosterOf(cfg)
	return rec.write(cfg.Record)
}

// Keeping returns c with all that the last Up has set up and c does not name. c.Record must be set.
func (c Config) Keeping() (Config, error) {
	rec, err := readRecord(c.Record)
	if err != nil {
		return c, err
	}
	if rec.Config == nil { // an older version has recorded only its changes
		return c.over(Config{VIPs: rec.VIPs, Tunnel: rec.Tunnel}), nil
	}

	old := *rec.Config
	old.Interfaces = rec.Roster.follow(old.Interfaces)
	if len(old.Interfaces) == 0 && len(c.Interfaces) > 0 { // a name ends the automatic choice
		old.Interfaces = rec.chosenInterfaces()
	}
	return c.over(old), nil
}

// over adds c's lists to old's lists. The other settings of c win where they are set.
func (c Config) over(old Config) Config {
	if c.Tunnel == "" || c.Tunnel == None {
		c.Tunnel = old.Tunnel
	}

	if !c.ClampMSS {
		c.ClampMSS = old.ClampMSS
		c.MSS = old.MSS
	}

	c.VIPs = union(old.VIPs, c.VIPs)
	c.Ports = union(old.Ports, c.Ports)
	c.Sources = union(old.Sources, c.Sources)
	c.Interfaces = union(old.Interfaces, c.Interfaces)
	c.QuietPorts = union(old.QuietPorts, c.QuietPorts)

	return c
}

func union[T comparable](a, b []T) (all []T) {
	for _, item := range slices.Concat(a, b) {
		if !slices.Contains(all, item) {
			all = append(all, item)
		}
	}
	return all
}

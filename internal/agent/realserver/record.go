package realserver

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
)

// A record lists what Up changed. It is stored in a file, because Down runs in another process.
type record struct {
	VIPs    []netip.Addr      `json:"vips"`
	Sysctls map[string]string `json:"sysctls"` // name to the value before Up
	Tunnel  Tunnel            `json:"tunnel,omitempty"`
	Devices devices           `json:"devices,omitzero"`
	Rules   *rules            `json:"nftables,omitempty"`    // set if Up has installed our table
	Quiet   []uint16          `json:"quiet_ports,omitempty"` // the quiet ports that are in effect
	Hooks   hookNotes         `json:"hooks,omitzero"`
	Roster  roster            `json:"interfaces,omitempty"`
	Config  *Config           `json:"asked,omitempty"` // nil in the record of an older version
}

// readRecord reads the record file. It returns an empty record if the file does not exist.
func readRecord(path string) (record, error) {
	rec := record{Sysctls: map[string]string{}}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return rec, nil
	}
	if err != nil {
		return rec, fmt.Errorf("read record: %w", err)
	}

	if err := json.Unmarshal(text, &rec); err != nil {
		return rec, fmt.Errorf("read record %s: %w", path, err)
	}

	if rec.Sysctls == nil {
		rec.Sysctls = map[string]string{}
	}

	return rec, nil
}

// write replaces the record file atomically, because a truncated one would lose the values to
// restore. It creates the folder, and retries if another process removes that while it is empty. It
// doesn't use atomicfile: Forget must know the temporary name, and a record needs no flush, because
// it is void after a reboot.
func (r record) write(path string) error {
	text, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return fmt.Errorf("write record: %w", err)
	}

	err = fs.ErrNotExist
	for errors.Is(err, fs.ErrNotExist) {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return fmt.Errorf("make the folder of the record: %w", err)
		}
		err = os.WriteFile(path+".new", append(text, '\n'), 0o644)
	}

	if err != nil {
		return fmt.Errorf("write record: %w", err)
	}

	if err := os.Rename(path+".new", path); err != nil {
		return fmt.Errorf("write record: %w", err)
	}

	return nil
}

func removeRecord(path string) error {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove record: %w", err)
	}
	return nil
}

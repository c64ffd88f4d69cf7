package walltime

import (
	"encoding/binary"
	"fmt"
	"os"
	"strings"
	"time"
)

// unknownZone stands in for a zone that can't be loaded. It prints times in UTC, and no local time is parsed in it.
var unknownZone = time.FixedZone("UTC", 0)

// Zone returns the zone that a value of TZ names, as the C library reads it: a name, a file, or a POSIX rule such as
// CST-8. Go itself takes a rule for UTC. With an error, Zone returns a form of UTC in which ParsePast and ParseFuture
// refuse times without an offset.
func Zone(tz string) (*time.Location, error) {
	name := strings.TrimPrefix(tz, ":")
	if zone, err := load(name); err == nil {
		return zone, nil
	}

	switch name {
	case "Etc/UTC", "GMT", "/etc/localtime": // these mean UTC on a machine without zone files too
		return time.UTC, nil
	}

	if zone, err := time.LoadLocationFromTZData(name, zoneFile(name)); err == nil {
		if abbreviation, _ := time.Unix(0, 0).In(zone).Zone(); abbreviation != noRule {
			return zone, nil
		}
	}

	return unknownZone, fmt.Errorf("TZ=%q is unknown, so times are in UTC: correct it, or install %s",
		tz, zonePackage())
}

// zonePackage names the package that may have a missing zone. Debian 13 has moved old names such as PRC and US/Eastern
// out of tzdata.
func zonePackage() string {
	_, current := time.LoadLocation("America/New_York")
	if _, old := time.LoadLocation("US/Eastern"); current == nil && old != nil {
		return "tzdata-legacy"
	}
	return "tzdata"
}

// maxZoneFile is the size of the largest zone file that is read. The files of tzdata have a few kilobytes.
const maxZoneFile = 1 << 20

func load(name string) (*time.Location, error) {
	if !strings.HasPrefix(name, "/") {
		return time.LoadLocation(name)
	}

	if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() || info.Size() > maxZoneFile {
		return nil, os.ErrInvalid
	}

	data, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}

	return time.LoadLocationFromTZData(name, data)
}

// noRule is the abbreviation that the zone of zoneFile has if its rule is malformed.
const noRule = "?"

// zoneFile returns a TZif file (RFC 8536) without transitions, so that the rule in its footer applies at all times.
func zoneFile(rule string) []byte {
	block := append([]byte("TZif2"), make([]byte, 15+4*4)...) // reserved; no indicators, leap seconds or transitions
	block = binary.BigEndian.AppendUint32(block, 1)           // one type of local time
	block = binary.BigEndian.AppendUint32(block, uint32(len(noRule)+1))
	block = append(block, "\x00\x00\x00\x00\x00\x00"+noRule+"\x00"...) // that type, UTC, and its abbreviation
	return fmt.Appendf(nil, "%s%s\n%s\n", block, block, rule)          // for readers of version 1, and of version 2
}

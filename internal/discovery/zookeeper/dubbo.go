package zookeeper

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/discovery"
)

// Dubbo's defaults.
const (
	defaultWeight = 100
	defaultWarmup = 10 * time.Minute
)

// goRelease begins the parameter "release" of dubbo-go. From 3.3.1 on, it writes weight=0 if nobody
// has set a weight. Java writes none. Its warmup may be a text like "1m0s", and has no effect here,
// because its timestamp is in seconds.
const goRelease = "dubbo-golang-"

// A provider is one port on which a Dubbo service is offered.
type provider struct {
	address                               netip.AddrPort
	protocol, group, version, application string
	weight                                int32 // after warm-up; 0 if it is disabled
	started                               time.Time
	warmup                                time.Duration
}

// weightAt returns the weight, which grows from 1 during warm-up.
func (p *provider) weightAt(now time.Time) int32 {
	age := now.Sub(p.started)
	if p.weight == 0 || p.warmup == 0 || p.started.IsZero() || age >= p.warmup {
		return p.weight
	}
	return int32(max(1, float64(p.weight)*float64(age)/float64(p.warmup)))
}

// parseURL reads a node's name in Dubbo 2's layout: PROTOCOL://HOST:PORT/INTERFACE?KEY=VALUE&..., escaped as a whole.
// net/url would refuse what Dubbo leaves unescaped inside. An error names only the host: the rest may have secrets.
func parseURL(name string) (p provider, err error) {
	text, err := url.QueryUnescape(name)
	text, query, _ := strings.Cut(text, "?")
	protocol, rest, ok := strings.Cut(text, "://")
	if err != nil || !ok {
		return p, fmt.Errorf("%.12q...: expected an escaped URL", name)
	}

	host, _, _ := strings.Cut(rest[strings.LastIndex(rest, "@")+1:], "/")
	address, number, _ := strings.CutLast(host, ":")
	port, err := strconv.ParseUint(number, 10, 16)
	if err != nil {
		return p, fmt.Errorf("%.64q: expected HOST:PORT", host)
	}

	parameters := map[string]string{}
	if strings.Count(query, "&") > discovery.MaxRecords {
		return p, fmt.Errorf("%.64q: it has too many parameters", host)
	}

	for pair := range strings.SplitSeq(query, "&") {
		key, value, _ := strings.Cut(pair, "=")
		parameters[key] = value
	}

	if p, err = newProvider(address, uint16(port), parameters); err != nil {
		return p, fmt.Errorf("%.64q: %w", host, err)
	}

	p.protocol = strings.Clone(protocol)
	return p, nil
}

// parseInstance reads a node's data in Dubbo 3's layout, which comes from Curator's service discovery. If the
// instance lacks the protocol, the provider has another protocol.
func parseInstance(name string, data []byte, wanted string) (p provider, err error) {
	var instance struct {
		Name, Address string
		Port          uint16
		Enabled       *bool
		Payload       struct{ Metadata map[string]string }
	}
	if json.Unmarshal(data, &instance) != nil {
		return p, fmt.Errorf("%.64q: expected an instance in JSON", name)
	}

	protocol := wanted
	if text := instance.Payload.Metadata["dubbo.endpoints"]; text != "" {
		var endpoints []struct {
			Protocol string
			Port     uint16
		}
		if json.Unmarshal([]byte(text), &endpoints) != nil || len(endpoints) == 0 {
			return p, fmt.Errorf("%.64q: expected a list of ports in dubbo.endpoints", name)
		}

		chosen := endpoints[0]
		for _, e := range endpoints {
			if e.Protocol == protocol && chosen.Protocol != protocol {
				chosen = e
			}
		}

		protocol = chosen.Protocol
		instance.Port = chosen.Port
	}

	if p, err = newProvider(instance.Address, instance.Port, instance.Payload.Metadata); err != nil {
		return p, fmt.Errorf("%.64q: %s", name, err.Error()) // wrapping would keep the text twice, for each node
	}

	if instance.Enabled != nil && !*instance.Enabled {
		p.weight = 0
	}

	// All nodes together have no limit, so keep only what is shown. The group and version of an
	// instance select nothing.
	p.application = fmt.Sprintf("%.64s", instance.Name)
	p.group = fmt.Sprintf("%.32s", p.group)
	p.version = fmt.Sprintf("%.32s", p.version)
	p.protocol = protocol
	if protocol != wanted {
		p.protocol = fmt.Sprintf("%.32s", protocol)
	}

	return p, nil
}

// newProvider reads what both layouts have.
func newProvider(host string, port uint16, parameters map[string]string) (p provider, err error) {
	address, err := netip.ParseAddr(strings.Trim(host, "[]"))
	if err != nil || port == 0 {
		return p, fmt.Errorf("expected an IP address and a port, not %.64q and %d", host, port)
	}

	get := func(key string) string { // Dubbo 2.6 writes the settings of <dubbo:provider> with a prefix
		return strings.Clone(cmp.Or(parameters[key], parameters["default."+key]))
	}
	number := func(key string, absent, most int64) int64 {
		n, bad := strconv.ParseInt(cmp.Or(get(key), strconv.FormatInt(absent, 10)), 10, 64)
		if bad != nil || n > most {
			err = fmt.Errorf("%s: expected a number up to %d, not %.32q", key, most, get(key))
		}
		return max(n, 0)
	}

	if strings.HasPrefix(get("release"), goRelease) {
		delete(parameters, "warmup")
		if parameters["weight"] == "0" {
			delete(parameters, "weight")
		}
	}

	p = provider{
		address:     netip.AddrPortFrom(address.WithZone(""), port), // a zone names an interface of the provider's machine
		group:       get("group"),
		version:     version(get("version")),
		application: get("application"),
		weight:      int32(number("weight", defaultWeight, math.MaxInt32)),
		warmup:      time.Duration(number("warmup", defaultWarmup.Milliseconds(), math.MaxInt32)) * time.Millisecond,
	}

	if ms := number("timestamp", 0, math.MaxInt64); ms > 0 {
		p.started = time.UnixMilli(ms)
	}

	disabled, enabled := get("disabled"), get("enabled")
	notEnabled := enabled != "" && !strings.EqualFold(enabled, "true")
	if strings.EqualFold(disabled, "true") || disabled == "" && notEnabled {
		p.weight = 0
	}

	return p, err
}

// version returns "" for Dubbo's other way to write no version.
func version(text string) string {
	if text == "0.0.0" {
		return ""
	}
	return text
}

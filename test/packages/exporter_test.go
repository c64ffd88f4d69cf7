//go:build packages

package packages

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
)

// askForDumps checks the version's form, asks for the signals' numbers, and signals the process in
// the PID file. It first removes the old dumps, so that keepalived's can't pass for Drover's.
const askForDumps = `set -e
keepalived -v 2>&1 >/dev/null | head -1 | grep -q '^[^ ]* v2[.][0-9.]* '
keepalived --version 2>&1 | grep -q -e --enable-json
rm -f /tmp/keepalived.*
for dump in JSON STATS DATA; do kill -$(keepalived --signum=$dump) $(cat /var/run/keepalived.pid); done
timeout 10 sh -c 'until [ -s /tmp/keepalived.json -a -s /tmp/keepalived.stats -a -s /tmp/keepalived.data ]; do sleep 0.1; done'
sleep 0.2 # keepalived writes them piece by piece`

// The lines of the text dumps that become metrics, apart from the counts of adverts.
var (
	dataLines  = regexp.MustCompile(`(?m)^ VRRP (Instance|Script) = .*|^   (State|Status|Virtual Router ID|Gratuitous ARP delay) = .*|^     \S+ dev \S+`)
	statsLines = regexp.MustCompile(`(?m)^VRRP Instance: .*|^ +(Became|Released|Length|TTL|Invalid|Advertisement |Address|Type|Failure).*`)
)

// scrape stands in for mehdy/keepalived-exporter, which neither Debian nor the Go module proxy has.
// It is our own code: it takes that exporter's steps, in JSON and in text mode, and returns the
// values that the exporter turns into metrics.
func (m *machine) scrape() ([]string, error) {
	if out, err := m.try(askForDumps); err != nil {
		return nil, fmt.Errorf("ask for the dumps: %w\n%s", err, out)
	}

	var instances []struct {
		Data struct {
			Name      string   `json:"iname"`
			Interface string   `json:"ifp_ifname"`
			VRID      int      `json:"vrid"`
			State     int      `json:"state"`
			GARPDelay int      `json:"garp_delay"`
			VIPs      []string `json:"vips"`
			Excluded  []string `json:"evips"`
		} `json:"data"`
		Stats map[string]int `json:"stats"`
	}

	if err := json.Unmarshal([]byte(m.run("cat /tmp/keepalived.json")), &instances); err != nil {
		return nil, fmt.Errorf("read the JSON dump: %w", err)
	}

	var values []string
	for _, in := range instances {
		in.Stats["advert_sent"] = min(in.Stats["advert_sent"], 1)
		values = append(values, fmt.Sprintf("%+v", in))
	}

	for section := range strings.SplitSeq(m.run("cat /tmp/keepalived.data"), "------< ") {
		if strings.HasPrefix(section, "VRRP Topology") || strings.HasPrefix(section, "VRRP Scripts") {
			values = append(values, dataLines.FindAllString(section, -1)...)
		}
	}

	return append(values, statsLines.FindAllString(m.run("cat /tmp/keepalived.stats"), -1)...), nil
}

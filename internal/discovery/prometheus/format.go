// Package prometheus reads lists of servers in the format of Prometheus's file_sd and http_sd.
package prometheus

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/discovery"
	"github.com/drover-lvs/drover/internal/text/input"
)

// weightLabel is the label that sets the weight of a group's targets.
const weightLabel = "weight"

// A group is a target group.
type group struct {
	Targets []string `json:"targets" yaml:"targets"`
	Labels  labels   `json:"labels" yaml:"labels"`
}

// labels keeps the one label that counts. Prometheus takes only text as its value, but a weight is
// easily written as a number.
type labels struct{ weight string }

func (l *labels) UnmarshalJSON(data []byte) error {
	var all map[string]json.RawMessage
	if json.Unmarshal(data, &all) != nil {
		return errLabels
	}

	var number float64
	if value := all[weightLabel]; json.Unmarshal(value, &l.weight) != nil {
		l.weight = string(value)
		if json.Unmarshal(value, &number) == nil {
			l.weight = fmt.Sprint(number)
		}
	}

	l.weight = clip(l.weight)
	return nil
}

var errLabels = errors.New(`expected labels like {"weight": "2"}`)

// clip shortens a text that is too long for an address or a weight, because each skipped target
// keeps a message with it.
func clip(text string) string { return text[:min(len(text), 100)] }

const expected = `expected a list like [{"targets": ["192.0.2.11:80"]}]`

// parse returns the listing of a text in JSON, or else in YAML. A target that is no address is skipped.
func parse(data string, isYAML bool) (l discovery.Listing, err error) {
	text := input.Text(data)
	if strings.TrimSpace(text) == "" {
		return l, errors.New("it is empty: write [] for no servers")
	}

	var groups []*group
	if isYAML {
		err = decodeYAML(text, &groups)
	} else {
		err = decodeJSON(text, &groups)
	}
	if err != nil {
		return l, input.Explain(err, text)
	} else if groups == nil {
		return l, errors.New(expected)
	}

	l.DrainWins = true
	for i, g := range groups {
		if g == nil {
			l.Skipped = append(l.Skipped, fmt.Sprintf("group %d: expected a list of targets, and perhaps labels", i+1))
			continue
		}

		if len(l.Servers)+len(l.Skipped)+len(g.Targets) > discovery.MaxRecords {
			return discovery.Listing{}, discovery.ErrTooMany
		}

		for _, target := range g.Targets {
			target = clip(target)
			if s, err := g.server(strings.TrimSpace(target)); err != nil {
				l.Skipped = append(l.Skipped, fmt.Sprintf("%q: %v", target, err))
			} else {
				l.Servers = append(l.Servers, s)
			}
		}
	}

	return l, nil
}

func (g *group) server(target string) (s discovery.Server, err error) {
	if endpoint, err := netip.ParseAddrPort(target); err == nil && endpoint.Port() != 0 {
		s.Address = endpoint.Addr()
		s.Port = endpoint.Port()
	} else if s.Address, err = netip.ParseAddr(strings.Trim(target, "[]")); err != nil {
		return s, input.Explain(errors.New("expected an IP address, and perhaps a port"), target)
	}

	if label := g.Labels.weight; label != "" { // an empty label is none, as in Prometheus
		weight, err := strconv.ParseUint(strings.TrimSpace(label), 10, 16)
		if err != nil {
			return s, fmt.Errorf("weight %q: expected a number from 0 to 65535", label)
		}
		s.Weight = int32(weight)
		s.HasWeight = true
	}

	return s, nil
}

// strictJSON refuses unknown fields, as Prometheus does: a misspelt "targets" would drop servers without a word.
func strictJSON(text string) *json.Decoder {
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.DisallowUnknownFields()
	return decoder
}

func decodeJSON(text string, groups *[]*group) error {
	if err := discovery.CheckJSON(text); err != nil {
		return err
	}

	if err := checkRepeatedKeys(text); err != nil {
		return err
	}

	decoder := strictJSON(text)
	err := decoder.Decode(groups)
	if err != nil {
		*groups = jsonGroups(text)
		if hasTargets(*groups) {
			return nil
		}
	}

	at := func(offset int64, what string) error {
		return fmt.Errorf("line %d: %s", 1+strings.Count(text[:min(int(offset), len(text))], "\n"), what)
	}
	if e, ok := errors.AsType[*json.SyntaxError](err); ok {
		return at(e.Offset, e.Error())
	} else if e, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return at(e.Offset, expected)
	} else if errors.Is(err, errLabels) {
		return errLabels
	} else if errors.Is(err, io.ErrUnexpectedEOF) {
		return errors.New("it ends in the middle of the list")
	} else if err != nil {
		return fmt.Errorf("%s: expected targets or labels", strings.TrimPrefix(err.Error(), "json: "))
	}

	if end := decoder.InputOffset(); strings.TrimSpace(text[end:]) != "" {
		return at(end, "expected nothing after the list")
	}

	return nil
}

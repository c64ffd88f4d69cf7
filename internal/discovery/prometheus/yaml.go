package prometheus

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/drover-lvs/drover/internal/discovery"
)

const (
	// maxYAML is the size of the largest list in YAML, whose parser needs 40 times as much memory, or more.
	maxYAML = 4 << 20
	// maxIndicators bounds that parser's nodes: each needs an indicator, such as a comma, or is a key before one.
	maxIndicators = 300_000
	maxKeys       = 1000 // of one mapping
)

func decodeYAML(text string, groups *[]*group) error {
	if len(text) > maxYAML {
		return fmt.Errorf("expected at most %d MiB of YAML: write a longer list in JSON", maxYAML>>20)
	} else if indicators(text) > maxIndicators {
		return discovery.ErrTooMany
	}
	var root yaml.Node
	if yaml.Unmarshal([]byte(text), &root) == nil { // the decoder reports wrong syntax
		if err := checkKeys(&root); err != nil {
			return err
		}
	}
	decoder := yaml.NewDecoder(strings.NewReader(text))
	decoder.KnownFields(true)
	err := decoder.Decode(groups)
	if e, ok := errors.AsType[*yaml.TypeError](err); ok {
		line, _, _ := strings.Cut(e.Errors[0], ":")
		return fmt.Errorf("%s: expected a list of groups, each with a list of targets and perhaps labels", line)
	} else if errors.Is(err, io.EOF) {
		return nil // only comments
	} else if err != nil {
		return errors.New(strings.TrimPrefix(err.Error(), "yaml: "))
	}
	var more yaml.Node
	if err := decoder.Decode(&more); len(more.Content) > 0 && more.Content[0].Tag != "!!null" || err != nil && !errors.Is(err, io.EOF) {
		return errors.New("expected one YAML document")
	}
	return nil
}

// checkKeys refuses large mappings and repeated keys. The decoder compares each key with each, and keeps a message for each equal pair.
func checkKeys(n *yaml.Node) error {
	seen := map[string]bool{}
	for i, child := range n.Content {
		if n.Kind == yaml.MappingNode && i%2 == 0 {
			if seen[child.Value] || len(seen) == maxKeys {
				return fmt.Errorf("line %d: expected each key once, and at most %d", child.Line, maxKeys)
			}
			seen[child.Value] = true
		}
		if err := checkKeys(child); err != nil {
			return err
		}
	}
	return nil
}

// indicators returns at least the number of YAML's indicators in text.
func indicators(text string) (n int) {
	for i, c := range []byte(text) {
		if c == ',' || c == '[' || c == '{' || (c == '-' || c == ':' || c == '?') && (i+1 == len(text) || text[i+1] <= ' ' || text[i+1] > '~') {
			n++
		}
	}
	return n
}

// UnmarshalYAML takes the value as it is written, so 010 is ten. YAML's own rules would make it eight.
func (l *labels) UnmarshalYAML(n *yaml.Node) error {
	var all map[string]label
	err := n.Decode(&all)
	l.weight = clip(string(all[weightLabel]))
	return err
}

type label string

func (l *label) UnmarshalYAML(n *yaml.Node) error {
	if *l = label(n.Value); n.Kind != yaml.ScalarNode {
		*l = "[...]"
	}
	return nil
}

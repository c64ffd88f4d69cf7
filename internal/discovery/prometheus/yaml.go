package prometheus

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"github.com/drover-lvs/drover/internal/discovery"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

const (
	// maxYAML is the size of the largest list in YAML, whose parser needs 40 times as much memory, or more.
	maxYAML = 4 << 20
	// maxIndicators bounds that parser's nodes: each needs an indicator, such as a comma, or is a key before one.
	maxIndicators = 300_000
	maxKeys       = 1000 // of one mapping
)

var tagDirective = lazy.Compile(`%TAG[ \t]+!`)

func decodeYAML(text string, groups *[]*group) error {
	if len(text) > maxYAML {
		return fmt.Errorf("expected at most %d MiB of YAML: write a longer list in JSON", maxYAML>>20)
	} else if indicators(text) > maxIndicators {
		return discovery.ErrTooMany
	} else if !utf8.ValidString(text) {
		return errors.New("expected UTF-8") // the parser would decode UTF-16, in which the checks here see nothing
	} else if tagDirective.MatchString(text) {
		return errors.New("expected no %TAG directive") // the parser copies its prefix into each tag
	}

	var root yaml.Node
	if yaml.Unmarshal([]byte(text), &root) == nil { // the decoder reports wrong syntax
		if err := checkKeys(&root); err != nil {
			return err
		} else if expanded(&root, map[*yaml.Node]int{}) > discovery.MaxBytes {
			return fmt.Errorf("its aliases expand to more than %d MiB", discovery.MaxBytes>>20)
		}
	}

	decoder := yaml.NewDecoder(strings.NewReader(text))
	decoder.KnownFields(true)

	err := decoder.Decode(groups)
	if e, ok := errors.AsType[*yaml.TypeError](err); ok {
		*groups = yamlGroups(&root)
		if !hasTargets(*groups) {
			line, _, _ := strings.Cut(e.Errors[0], ":")
			return fmt.Errorf("%s: expected a list of groups, each with a list of targets and perhaps labels", line)
		}
	} else if errors.Is(err, io.EOF) {
		return nil // only comments
	} else if err != nil {
		return errors.New(strings.TrimPrefix(err.Error(), "yaml: "))
	}

	var more yaml.Node
	err = decoder.Decode(&more)
	hasSecond := len(more.Content) > 0 && more.Content[0].Tag != "!!null"
	hasBrokenSecond := err != nil && !errors.Is(err, io.EOF)
	if hasSecond || hasBrokenSecond {
		return errors.New("expected one YAML document")
	}

	return nil
}

// checkKeys refuses large mappings and repeated keys. The decoder compares each key with each, and
// keeps a message for each equal pair.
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

// expanded returns about how many bytes n has once its aliases are written out, up to just above
// the limit. The decoder may copy a text for each alias. anchors has the sizes that are known; the
// decoder refuses an anchor that contains itself.
func expanded(n *yaml.Node, anchors map[*yaml.Node]int) int {
	if n.Kind == yaml.AliasNode {
		return anchors[n.Alias]
	}

	size := len(n.Tag) + len(n.Value)
	keys := len(n.Content) / 2
	if n.Kind == yaml.MappingNode {
		size += keys * keys / 16 // the decoder compares each key with each, again for every alias
	}

	for _, child := range n.Content {
		size = min(size+expanded(child, anchors), discovery.MaxBytes+1)
	}

	if n.Anchor != "" {
		anchors[n] = size
	}

	return size
}

// indicators returns at least the number of YAML's indicators in text.
func indicators(text string) (n int) {
	for i, c := range []byte(text) {
		switch c {
		case ',', '[', '{':
			n++
		case '-', ':', '?':
			endsWord := i+1 == len(text) || text[i+1] <= ' ' || text[i+1] > '~'
			if endsWord {
				n++
			}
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
	*l = label(n.Value)
	if n.Kind != yaml.ScalarNode {
		*l = "[...]"
	}
	return nil
}

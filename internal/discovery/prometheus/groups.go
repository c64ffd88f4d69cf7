package prometheus

import (
	"encoding/json"
	"slices"

	"go.yaml.in/yaml/v3"
)

// A wrong group costs only its own targets. It is not read in part: with a misspelt "labels", a
// drained server would serve.

// jsonGroups returns the groups of a list that has a mistake, with nil for each wrong one. It
// returns none for wrong syntax.
func jsonGroups(text string) []*group {
	var list []lenientGroup
	if json.Unmarshal([]byte(text), &list) != nil {
		return nil
	}

	groups := make([]*group, len(list))
	for i := range list {
		groups[i] = list[i].group
	}

	return groups
}

type lenientGroup struct{ group *group }

func (l *lenientGroup) UnmarshalJSON(data []byte) error {
	if strictJSON(string(data)).Decode(&l.group) != nil {
		l.group = nil
	}
	return nil
}

// yamlGroups is jsonGroups for a parsed document.
func yamlGroups(root *yaml.Node) (groups []*group) {
	if len(root.Content) == 0 || root.Content[0].Kind != yaml.SequenceNode {
		return nil
	}

	for _, n := range root.Content[0].Content {
		var g struct {
			Group   group                `yaml:",inline"`
			Unknown map[string]yaml.Node `yaml:",inline"`
		}
		if n.Decode(&g) != nil || len(g.Unknown) > 0 {
			groups = append(groups, nil)
		} else {
			groups = append(groups, &g.Group)
		}
	}

	return groups
}

// hasTargets reports whether any group is worth reading. If none is, the mistake is about the whole list.
func hasTargets(groups []*group) bool {
	return slices.ContainsFunc(groups, func(g *group) bool { return g != nil && len(g.Targets) > 0 })
}

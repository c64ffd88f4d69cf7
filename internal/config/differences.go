package config

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// A Block is one block of a configuration with its defaults filled in, decoded from the JSON that WriteJSON writes. Its
// values are numbers, strings, booleans and lists.
type Block map[string]any

// Blocks returns the nested blocks of one kind, such as "real_servers", by name.
func (b Block) Blocks(kind string) map[string]Block {
	blocks := map[string]Block{}
	for _, one := range members(b[kind]) {
		blocks[one.name] = one.Block
	}
	return blocks
}

// Differences describes what changed between two versions of a configuration block, one line per
// value: "quorum 2 becomes 1". It skips the settings whose JSON names are given as further
// arguments (without).
func Differences(before, after Block, without ...string) []string {
	var lines []string
	keys := slices.Sorted(maps.Keys(before))
	for key := range after {
		if _, ok := before[key]; !ok {
			keys = append(keys, key)
		}
	}

	slices.Sort(keys)

	for _, key := range keys {
		a, b := before[key], after[key]
		switch {
		case reflect.DeepEqual(a, b) || key == "name" || slices.Contains(without, key):
		case members(a) != nil || members(b) != nil:
			lines = append(lines, differentMembers(singular(key), members(a), members(b))...)
		default:
			lines = append(lines, fmt.Sprintf("%s %s becomes %s", spelled(key), valueText(a, b), valueText(b, a)))
		}
	}

	return lines
}

// A member is one item of a list in the model: a named block, or a plain string, which has only a name.
type member struct {
	name string
	Block
}

// members returns the items of a list in a configuration decoded from JSON, so that two lists can
// be compared by name. Items with the same name, such as two TCP_CHECKs, get a number to tell them
// apart.
func members(value any) []member {
	if one, ok := value.(map[string]any); ok {
		value = []any{one}
	}

	list, _ := value.([]any)
	var all []member
	times := map[string]int{}
	for _, v := range list {
		m := member{name: fmt.Sprint(v)}
		if b, ok := v.(map[string]any); ok {
			m = member{fmt.Sprint(b["name"]), b}
		}

		times[m.name]++
		if times[m.name] > 1 {
			m.name += fmt.Sprintf(" (%d)", times[m.name])
		}

		all = append(all, m)
	}

	return all
}

func differentMembers(kind string, before, after []member) []string {
	var lines []string
	for _, m := range before {
		i := slices.IndexFunc(after, func(o member) bool { return o.name == m.name })
		if i < 0 {
			lines = append(lines, fmt.Sprintf("%s %s is removed", kind, m.name))
			continue
		}

		for _, line := range Differences(m.Block, after[i].Block) {
			lines = append(lines, fmt.Sprintf("%s %s: %s", kind, m.name, line))
		}
	}

	for _, m := range after {
		if !slices.ContainsFunc(before, func(o member) bool { return o.name == m.name }) {
			lines = append(lines, fmt.Sprintf("new %s %s", kind, m.name))
		}
	}

	return lines
}

// singular turns the JSON name of a list, such as "real_servers", into the name of one item, for messages.
func singular(key string) string {
	if strings.HasSuffix(key, "sses") {
		return spelled(strings.TrimSuffix(key, "es"))
	}
	return spelled(strings.TrimSuffix(key, "s"))
}

func spelled(key string) string { return strings.ReplaceAll(key, "_", " ") }

// valueText formats one side of a changed value for a message; other is the opposite side. A missing value is shown as
// "no" if other is a boolean, as 0 if other is a number, and otherwise as "none".
func valueText(value, other any) string {
	if value == nil {
		switch other.(type) {
		case bool:
			value = false
		case float64:
			value = 0
		default:
			return "none"
		}
	}

	if yes, ok := value.(bool); ok {
		return choose(yes, "yes", "no")
	}

	return fmt.Sprint(value)
}

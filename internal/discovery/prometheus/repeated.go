package prometheus

import (
	"encoding/json"
	"fmt"
)

// checkRepeatedKeys refuses a list in JSON that repeats a key which counts, as checkKeys does for YAML. The decoder
// would keep the last value, and so drop servers or a weight.
func checkRepeatedKeys(text string) error {
	var groups []struct {
		Targets keyCount
		Labels  labelsCount
	}
	_ = json.Unmarshal([]byte(text), &groups) // The caller reports all other mistakes.

	for i, g := range groups {
		if max(g.Targets, g.Labels.labels, g.Labels.weights) > 1 {
			return fmt.Errorf("group %d: expected targets, labels and weight at most once each", i+1)
		}
	}

	return nil
}

// A keyCount counts how often an object has a key.
type keyCount int

func (c *keyCount) UnmarshalJSON([]byte) error {
	*c++
	return nil
}

// A labelsCount counts how often a group has the key labels, and the key weight in that.
type labelsCount struct{ labels, weights keyCount }

func (c *labelsCount) UnmarshalJSON(data []byte) error {
	var inner struct{ Weight keyCount }
	_ = json.Unmarshal(data, &inner) // Wrong labels must not end the count of the other groups.

	c.labels++
	c.weights += inner.Weight
	return nil
}

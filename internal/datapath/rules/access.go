package rules

import (
	"slices"

	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/control"
)

// An AccessList holds the active access rules and the limit on new connections.
type AccessList struct {
	Rules []AccessRule `json:"rules"`
	Limit *Limit       `json:"limit,omitempty"`
}

// An AccessRule is an active access rule, with the number of packets it has allowed or denied.
type AccessRule struct {
	Number int `json:"number"`
	AccessSpec
	Packets uint64 `json:"packets"`
}

// Access lists the rules, sorted by source.
func Access() (AccessList, error) {
	return read(func(t active.Table) (AccessList, error) {
		stored, err := t.AccessRules()
		if err != nil {
			return AccessList{}, err
		}

		list := AccessList{Rules: make([]AccessRule, len(stored))}
		for i, r := range stored {
			list.Rules[i] = AccessRule{i + 1, accessSpec(r), r.Hits}
		}

		limit, err := t.AccessLimit()
		if limit.Rate > 0 {
			list.Limit = new(Limit(limit))
		}

		return list, err
	})
}

// NewAccess is a request to add access rules. Each replaces an existing rule for the same packets.
type NewAccess struct {
	Rules []AccessSpec `json:"rules"`
}

// NewAccessOf builds the request that adds the given access rules.
func NewAccessOf(added []lvs.AccessRule) NewAccess {
	n := NewAccess{make([]AccessSpec, len(added))}
	for i, r := range added {
		n.Rules[i] = accessSpec(r)
	}
	return n
}

// AddAccess adds access rules, and returns how many there are afterwards.
func AddAccess(n NewAccess) (Count, error) {
	added, err := parseRules(n.Rules, AccessSpec.Rule)
	if err != nil {
		return Count{}, err
	}

	return changeAccess(func(all []lvs.AccessRule) ([]lvs.AccessRule, error) {
		set := accessSet{}
		err := set.add(append(all, added...)...)
		return set.list(), err
	})
}

// An AccessChoice names one rule by its number in the list, or all rules of a source.
type AccessChoice struct {
	Number *int   `json:"number,omitempty" jsonschema:"minimum=1"`
	Source string `json:"source,omitempty" jsonschema:"example=203.0.113.0/24"`
}

// DeleteAccess deletes the chosen access rules, and returns how many remain.
func DeleteAccess(c AccessChoice) (Count, error) {
	source, err := ParsePrefix(c.Source)
	if err != nil || source.IsValid() == (c.Number != nil) {
		return Count{}, control.Invalid("source", "expected the number of a rule, ADDRESS or ADDRESS/BITS")
	}

	return changeAccess(func(all []lvs.AccessRule) ([]lvs.AccessRule, error) {
		before := len(all)
		field := "number"
		if n := c.Number; n == nil {
			all = slices.DeleteFunc(all, func(r lvs.AccessRule) bool {
				return unmapClient(r.Source) == unmapClient(source)
			})
			field = "source"
		} else if 1 <= *n && *n <= before {
			all = slices.Delete(all, *n-1, *n)
		}

		if len(all) == before {
			return nil, control.NotFound(field, "no such rule among %d", before)
		}

		return all, nil
	})
}

// FlushAccess deletes all access rules that don't come from the director's allow lines. The rate limit on new
// connections stays.
func FlushAccess() (Count, error) {
	return changeAccess(func(all []lvs.AccessRule) ([]lvs.AccessRule, error) {
		return slices.DeleteFunc(all, func(r lvs.AccessRule) bool { return !r.Configured() }), nil
	})
}

func changeAccess(change func([]lvs.AccessRule) ([]lvs.AccessRule, error)) (Count, error) {
	return locked(func(t active.Table) (Count, error) {
		all, err := t.AccessRules()
		if err != nil {
			return Count{}, err
		}

		if all, err = change(all); err != nil {
			return Count{}, err
		}

		set, err := t.PrepareAccessRules(all)
		if err != nil {
			return Count{}, refused("rules", "%v", err)
		}

		return Count{len(all)}, set()
	})
}

package firewall

import "slices"

// verdictMap adds a rule for each verdict of the map. A packet has one key, so it matches at most one of them.
func (b *nftBuilder) verdictMap(body any) {
	b.split()
	key := get(body, "key")
	elements, problem := b.elements(get(body, "data"))
	type target struct{ kind, chain string }

	var order []target
	keys := map[target][]any{}
	bodies := map[target]any{}
	for _, e := range elements {
		pair := list(e)
		if len(pair) != 2 || str(pair[0]) == "*" {
			problem = "its verdict map has an element that Drover can't read"
			break
		}

		kind, body := only(pair[1])
		t := target{kind, str(get(body, "target"))}
		if keys[t] == nil {
			order = append(order, t)
		}

		keys[t] = append(keys[t], pair[0])
		bodies[t] = body
	}

	var rules []*rule
	for _, t := range order {
		r := &rule{Place: b.rule.Place}
		own := b.match("==", key, map[string]any{"set": keys[t]})
		r.conditions = slices.Concat(b.rule.conditions, own)
		b.setVerdict(r, t.kind, bodies[t])

		if r.verdict == jump && len(order) > 1 && own[len(own)-1].tests(mark) {
			problem = "it jumps by the mark, which the chain may change"
		}

		rules = append(rules, r)
		if !b.left.spend(len(r.conditions)) {
			break
		}
	}

	if problem != "" {
		b.rule.verdict = leave
		b.rule.problem = problem
		return
	}

	b.done = append(b.done, rules...)
}

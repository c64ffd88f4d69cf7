package firewall

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"
)

// tree decodes JSON into maps and lists. It returns nil, and exhausts the budget, if the text has too many parts.
func (p *nftParser) tree(text json.RawMessage) (v any) {
	containers := bytes.Count(text, []byte("{")) + bytes.Count(text, []byte("["))
	if parts := bytes.Count(text, []byte(",")) + containers; parts > maxValues+maxValues/10 {
		p.left.spend(parts)
		return nil
	}

	_ = json.Unmarshal(text, &v) // the decoder has checked it; an absent value is nil
	return v
}

// set returns the set or map with a name such as "@web" in the rule's table, or nil.
func (p *nftParser) set(r *nftRule, name string) *nftSet {
	return p.sets[nftName{r.Family, r.Table, strings.TrimPrefix(name, "@")}]
}

// only returns the key and value of an object that has one key, which is how nft writes an expression.
func only(v any) (kind string, body any) {
	if object, ok := v.(map[string]any); ok && len(object) == 1 {
		for kind, body = range object {
			return kind, body
		}
	}
	return "", nil
}

// get returns an object's value for key, or nil.
func get(v any, key string) any {
	object, _ := v.(map[string]any)
	return object[key]
}

// list returns the items of a list. Any other value, except nil, is a list of one.
func list(v any) []any {
	if items, ok := v.([]any); ok || v == nil {
		return items
	}
	return []any{v}
}

// str returns a string or number as text, and "" for other values.
func str(v any) string {
	if n, ok := v.(float64); ok {
		return strconv.FormatFloat(n, 'f', -1, 64)
	}
	s, _ := v.(string)
	return s
}

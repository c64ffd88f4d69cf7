package haproxy

import (
	"slices"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

var onlyRaw = lazy.Compile(`//|/\{2|/(\\?\.){1,2}[/$]`)

// needsRawPath reports whether a pattern looks for what only a raw path has: repeated slashes or dot segments.
func (f *fetch) needsRawPath(pattern string) bool {
	if has("str end", f.method) {
		pattern += "$"
	}
	return onlyRaw.MatchString(pattern)
}

var hasDotSegment = model.Condition{
	On:         model.Value,
	Name:       "{path}",
	Regex:      true,
	IgnoreCase: true,
	Patterns:   []string{`(?:/|%2f)(?:\.|%2e){1,2}(?:/|%2f|$)`},
}

// keepsOut reports whether a step's answer or redirect may be meant to keep requests from the servers.
func (st *step) keepsOut() bool {
	if !st.is("http-request redirect") || st.word(1) == "use-service" {
		return false
	}

	answersError := st.actions.Answer != nil && st.actions.Answer.Status >= 400
	excludesPath := func(c model.Condition) bool { return c.On == model.Path && c.Not }
	return answersError || st.when.has(excludesPath)
}

// forbidDotSegments keeps /admin/../public from getting past an answer that HAProxy gives by the raw path. Only guards
// test every reading of a path; other rules see it without its dot segments.
func (f *frontend) forbidDotSegments() {
	testsPath := func(r model.Rule) bool {
		return slices.ContainsFunc(r.When, func(c model.Condition) bool { return c.On == model.Path })
	}
	if f.keeper != nil && slices.ContainsFunc(f.out, testsPath) {
		f.keeper.Note("so that none gets past this rule, paths with /./ or /../ get 403")
		f.out = slices.Insert(f.out, 0, convert.Forbidden(f.keeper.At(), []model.Condition{hasDotSegment}))
	}
}

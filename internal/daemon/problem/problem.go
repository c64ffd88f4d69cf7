// Package problem is the table of all that Drover can find wrong, with each problem's level and its
// words in English and Chinese. The verdict, the doctor, the console and the alerts all take their
// words from it.
package problem

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// A Kind defines the level and the words of a problem code.
type Kind struct {
	Code             status.Code
	Level            status.Level
	From             Source
	English, Chinese Text
}

// A Text has the templates of a problem in one language. $name or ${name} stands for a value of the problem. Advice
// that has a command names the machine to type it on.
type Text struct{ What, Why, Advice string }

// A Source says who may report a kind of problem.
type Source int

// The values of Source.
const (
	Here        Source = iota // only the process that shows it
	AnyDirector               // another director too, about itself
	Agent                     // an agent, about its machine
)

// MayReport reports whether problems with this code come from s. It returns false for an unknown code, such as one from
// a later version.
func (s Source) MayReport(code status.Code) bool {
	k, known := Lookup(code)
	return known && k.From == s
}

// Evidence has the templates for what was observed. A code without them shows its value $evidence.
type Evidence struct{ English, Chinese string }

var evidence = map[status.Code]Evidence{}

// withEvidence adds templates for the evidence of codes. A file calls it as "var _ = withEvidence(...)".
func withEvidence(templates map[status.Code]Evidence) bool {
	maps.Copy(evidence, templates)
	return true
}

// All returns every kind in the order of display: the worst first, and a cause before its effect. Callers must not
// change the result.
var All = sync.OnceValue(func() []Kind {
	kinds := slices.Concat(catalogue...)
	slices.SortStableFunc(kinds, func(a, b Kind) int { return compareLevels(a.Level, b.Level) })
	return kinds
})

// ranks maps each code to its index in All.
var ranks = sync.OnceValue(func() map[status.Code]int {
	index := map[status.Code]int{}
	for i, k := range All() {
		index[k.Code] = i
	}
	return index
})

// Lookup returns the kind of a code, and whether this version knows the code.
func Lookup(code status.Code) (Kind, bool) {
	i, known := ranks()[code]
	if !known {
		return Kind{}, false
	}
	return All()[i], true
}

// Compare orders problems for display: by level, and then as All does.
func Compare(a, b status.Problem) int {
	return cmp.Or(compareLevels(a.Level, b.Level), ranks()[a.Code]-ranks()[b.Code])
}

func compareLevels(a, b status.Level) int {
	levels := []status.Level{status.Critical, status.Warning, status.Notice}
	return slices.Index(levels, a) - slices.Index(levels, b)
}

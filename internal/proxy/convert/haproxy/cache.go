package haproxy

import (
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// cache translates cache-use with its section. HAProxy's max-age is no lifetime for a response that states none, unless
// that has a validator, so it does not become the TTL.
func (s scope) cache(use *line, name string) (*model.Cache, error) {
	section := s.find("cache", name)
	stores := func(l *line) bool { return l.is("http-response+cache-store") && l.word(2) == name && len(l.words) == 3 }
	if section == nil || !slices.ContainsFunc(s.rules[responding], stores) {
		return nil, fmt.Errorf("expected a cache section %q, and a cache-store without a condition in this section", name)
	}

	section.head.Translate()

	for _, l := range section.lines {
		if megabytes, err := number(l.word(1), 1, 4095); err == nil && l.is("total-max-size") {
			l.Note("Drover has one cache, of the largest size")
			s.Config.CacheSize = max(s.Config.CacheSize, int64(megabytes)<<20)
		} else {
			l.Note("Drover keeps a response for the lifetime that it states, and has its own bounds")
		}
	}

	use.Note("Drover stores only responses that state a lifetime, and only for the requests of this rule")

	// HAProxy keeps these requests from its cache even if the response is public.
	authorized := []model.Template{"{header.Authorization}"}
	return &model.Cache{Bypass: authorized, NoStore: authorized}, nil
}

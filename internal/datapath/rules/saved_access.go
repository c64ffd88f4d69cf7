package rules

import (
	"fmt"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// savedAccess is the section of the "drover save" text for the access rules and the rate limit.
type savedAccess struct{}

func (savedAccess) command() string { return "acl" }
func (savedAccess) title() string   { return "Access rules, and the limit on new connections" }

func (savedAccess) lines(t savedTable) ([]string, error) {
	rules, err := t.AccessRules()
	if err != nil {
		return nil, err
	}

	var lines []string
	for _, r := range rules {
		lines = append(lines, "add "+FormatAccess(r))
	}

	limit, err := t.AccessLimit()
	if limit.Rate > 0 {
		lines = append(lines, fmt.Sprintf("limit --rate %d/s --burst %d", limit.Rate, limit.Burst))
	}

	return lines, err
}

func (savedAccess) reset(r *restoration) error {
	set, err := r.table.PrepareAccessRules(r.saved.access.list())
	if needsBPF(err) {
		return r.saved.errorAt(r.saved.firstAccess, err)
	}
	if err != nil {
		return refused("text", "%v", err)
	}

	r.after = append(r.after, set, func() error { return r.table.SetAccessLimit(lvs.AccessLimit(r.limit)) })
	return nil
}

func (savedAccess) read(s *Saved, words []string) (func(*restoration) error, error) {
	line := strings.Join(words, " ")
	if rest, ok := strings.CutPrefix(line, "add "); ok {
		rule, err := parseAccess(rest, time.Now(), savedWords, shell.Split)
		if err != nil {
			return nil, err
		}
		s.interfaces[rule.Interface] = true
		return nil, s.access.add(rule)
	}

	var rate string
	var burst uint32
	if _, err := fmt.Sscanf(line, "limit --rate %s --burst %d", &rate, &burst); err != nil {
		return nil, fmt.Errorf("expected acl add ... or acl limit --rate N/s --burst B")
	}

	limit, err := ParseLimit(rate, burst)
	return func(r *restoration) error {
		r.limit = limit
		return r.table.CheckAccessLimit(lvs.AccessLimit(limit))
	}, err
}

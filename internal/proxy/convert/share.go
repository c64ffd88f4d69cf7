package convert

import (
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// shareActions moves to the site what all rules say, apart from those rules on which it has no effect.
func shareActions(s *model.Site) {
	var all, bodies, proxied []*model.Actions
	for i := range s.Rules {
		a := &s.Rules[i].Actions
		if !forbids(&s.Rules[i]) {
			all = append(all, a)
		}
		if a.Pool != "" || a.Files != nil {
			bodies = append(bodies, a)
		}
		if a.Pool != "" {
			proxied = append(proxied, a)
		}
	}

	d := &s.Default
	shareEdits(d, proxied, func(a *model.Actions) *[]model.HeaderEdit { return &a.RequestHeaders })
	shareEdits(d, all, func(a *model.Actions) *[]model.HeaderEdit { return &a.ResponseHeaders })
	shareTail(d, proxied, func(a *model.Actions) *[]model.Prefix { return &a.Locations })
	shareTail(d, all, func(a *model.Actions) *[]model.ErrorPage { return &a.ErrorPages })
	shareValue(d, proxied, all, func(a *model.Actions) *time.Duration { return &a.Timeout })
	shareValue(d, bodies, all, func(a *model.Actions) *time.Duration { return &a.Transfer.ClientRead })
	shareValue(d, bodies, all, func(a *model.Actions) *time.Duration { return &a.Transfer.ClientWrite })
	shareValue(d, proxied, all, func(a *model.Actions) *time.Duration { return &a.Transfer.ServerRead })
	shareValue(d, proxied, all, func(a *model.Actions) *time.Duration { return &a.Transfer.ServerWrite })
	shareValue(d, proxied, all, func(a *model.Actions) *time.Duration { return &a.Transfer.Tunnel })
	shareValue(d, proxied, all, func(a *model.Actions) **bool { return &a.Transfer.BufferRequests })
	shareValue(d, proxied, all, func(a *model.Actions) **bool { return &a.Transfer.BufferResponses })
	shareValue(d, proxied, all, func(a *model.Actions) **bool { return &a.Transfer.AllHeaders })
	shareValue(d, proxied, all, func(a *model.Actions) **bool { return &a.AccelRedirect })
	shareValue(d, all, all, func(a *model.Actions) **bool { return &a.Transfer.ClientKeepAlive })
	shareValue(d, all, all, func(a *model.Actions) **bool { return &a.Compress })
	shareValue(d, all, all, func(a *model.Actions) *string { return &a.Charset })
}

// shareValue moves a field's value from the last affected rule to the site, if every affected rule sets the field. It
// clears the field in each rule with the same value.
func shareValue[T any](site *model.Actions, affected, all []*model.Actions, field func(*model.Actions) *T) {
	if len(affected) == 0 || slices.ContainsFunc(affected, func(a *model.Actions) bool { return isZero(*field(a)) }) {
		return
	}

	*field(site) = *field(affected[len(affected)-1])
	for _, a := range all {
		if reflect.DeepEqual(*field(a), *field(site)) {
			*field(a) = *new(T)
		}
	}
}

// shareTail moves the items that all lists end with. The proxy tries a rule's items before the site's.
func shareTail[T any](site *model.Actions, actions []*model.Actions, list func(*model.Actions) *[]T) {
	for len(actions) > 0 && len(*list(actions[0])) > 0 {
		item := (*list(actions[0]))[len(*list(actions[0]))-1]
		if slices.ContainsFunc(actions, func(a *model.Actions) bool {
			return len(*list(a)) == 0 || !reflect.DeepEqual((*list(a))[len(*list(a))-1], item)
		}) {
			return
		}

		*list(site) = slices.Insert(*list(site), 0, item)
		for _, a := range actions {
			*list(a) = append([]T(nil), (*list(a))[:len(*list(a))-1]...)
		}
	}
}

// ownVariable matches the variables that have a meaning only in their rule.
var ownVariable = lazy.Compile(`\{([1-9][:}]|auth\.)`)

// shareEdits moves the edits that all lists have. An edit stays if a list has another of its
// header, because their order matters.
func shareEdits(site *model.Actions, actions []*model.Actions, list func(*model.Actions) *[]model.HeaderEdit) {
	if len(actions) == 0 {
		return
	}

	for _, edit := range *list(actions[0]) {
		same := func(e model.HeaderEdit) bool { return strings.EqualFold(e.Name, edit.Name) }
		if ownVariable.MatchString(string(edit.Value)) || slices.ContainsFunc(actions, func(a *model.Actions) bool {
			i := slices.IndexFunc(*list(a), same)
			return i < 0 || (*list(a))[i] != edit || slices.ContainsFunc((*list(a))[i+1:], same)
		}) {
			continue
		}

		*list(site) = append(*list(site), edit)
		for _, a := range actions {
			*list(a) = append([]model.HeaderEdit(nil), slices.DeleteFunc(slices.Clone(*list(a)), same)...)
		}
	}
}

package api

import (
	"fmt"

	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/net/control"
)

func ruleRoutes() []control.Route {
	return []control.Route{
		ListMarks.route(),
		AddMarks.route(),
		DeleteMark.route(),
		FlushMarks.route(),
		ListAccess.route(),
		AddAccess.route(),
		DeleteAccess.route(),
		FlushAccess.route(),
		SetLimit.route(),
	}
}

// Operations on mark rules and access rules.
var (
	ListMarks = reading(control.Op{
		Pattern: "GET /v1/marks",
		Name:    "listMarks",
		Role:    control.Reader,
		Summary: "List the rules that mark packets",
	}, noInput(rules.Marks))

	AddMarks = changing(control.Op{
		Pattern: "POST /v1/marks",
		Name:    "addMarks",
		Role:    control.Administrator,
		Limit:   maxRulesRequest,
		Summary: "Add mark rules: all or none",
	}, noContext(rules.AddMarks), addedMarks)

	DeleteMark = changing(control.Op{
		Pattern: "DELETE /v1/marks",
		Name:    "deleteMark",
		Role:    control.Administrator,
		Summary: "Delete a mark rule",
	}, noContext(rules.DeleteMark), func(in rules.MarkNumber) string {
		return fmt.Sprint("deleted mark rule ", in.Number)
	})

	FlushMarks = changing(control.Op{
		Pattern: "POST /v1/marks/flush",
		Name:    "flushMarks",
		Role:    control.Administrator,
		Summary: "Delete all mark rules",
	}, noInput(rules.FlushMarks), func(control.None) string { return "deleted all mark rules" })

	ListAccess = reading(control.Op{
		Pattern: "GET /v1/acl",
		Name:    "listAccessRules",
		Role:    control.Reader,
		Summary: "List the access rules and the limit on new connections",
	}, oneAtATime(noInput(rules.Access)))

	AddAccess = changing(control.Op{
		Pattern: "POST /v1/acl",
		Name:    "addAccessRules",
		Role:    control.Administrator,
		Limit:   maxRulesRequest,
		Summary: "Add access rules: all or none",
	}, noContext(rules.AddAccess), addedAccess)

	DeleteAccess = changing(control.Op{
		Pattern: "DELETE /v1/acl",
		Name:    "deleteAccessRules",
		Role:    control.Administrator,
		Summary: "Delete an access rule, or all rules of a source",
	}, noContext(rules.DeleteAccess), deletedAccess)

	FlushAccess = changing(control.Op{
		Pattern: "POST /v1/acl/flush",
		Name:    "flushAccessRules",
		Role:    control.Administrator,
		Summary: "Delete all access rules, but keep the limit",
	}, noInput(rules.FlushAccess), func(control.None) string { return "deleted all access rules" })

	SetLimit = changing(control.Op{
		Pattern: "PUT /v1/acl/limit",
		Name:    "setAccessLimit",
		Role:    control.Administrator,
		Summary: "Limit how many connections each source may open per second",
	}, noContext(rules.SetLimit), limited)
)

// maxRulesRequest limits a request that holds a full list of rules, in bytes.
const maxRulesRequest = 32 << 20

func addedMarks(in rules.NewMarks) string {
	if len(in.Rules) == 1 {
		return fmt.Sprint("added a rule for mark ", *in.Rules[0].Mark)
	}
	return fmt.Sprintf("added %d mark rules", len(in.Rules))
}

func addedAccess(in rules.NewAccess) string {
	if len(in.Rules) == 1 {
		return fmt.Sprintf("added the access rule %s %s", in.Rules[0].Action, in.Rules[0].Source)
	}
	return fmt.Sprintf("added %d access rules", len(in.Rules))
}

func deletedAccess(in rules.AccessChoice) string {
	if in.Number != nil {
		return fmt.Sprint("deleted access rule ", *in.Number)
	}
	return "deleted the access rules of " + in.Source
}

func limited(in rules.Limit) string {
	if in.Rate == 0 {
		return "removed the limit on new connections"
	}
	return fmt.Sprintf("limited each source to %d connections per second", in.Rate)
}

package forward

import (
	"cmp"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/proxy/static"
)

// lookup finds the rule for the request's current path and label, and puts its settings in force.
func (x *exchange) lookup() route.Match {
	match := x.config.table.Lookup(&x.request)
	if match.Actions != nil {
		if x.auth.isSubrequest {
			match.Actions = forSubrequest(*match.Actions)
		}

		x.actions = match.Actions
		x.Rule = match.Actions.Rule
		x.timeout = cmp.Or(x.actions.Timeout, defaultTimeout)
	}

	x.in.limit = match.MaxBody
	return match
}

// run applies a rule's guards, changes the path as the rule says, and runs its action. "The order of a request"
// in proxyconf/reference.md lists the steps; divert has those that follow the action.
func (x *exchange) run(match *route.Match) {
	if match.BadPath {
		x.refuse(http.StatusBadRequest)
		return
	}
	if match.Site == nil {
		x.refuse(http.StatusNotFound)
		return
	}

	if !x.guard(match) {
		return
	}

	x.forServer = nil
	if !x.actions.RewriteForServer && !match.Rewrite(&x.request) {
		x.refuse(http.StatusBadRequest)
		return
	}

	if x.actions.TryFiles != nil {
		x.tryFiles(match)
		return
	}

	x.runAction(match)
}

// tryFiles runs the action on the first file of try_files that exists, or else takes the fallback.
func (x *exchange) tryFiles(match *route.Match) {
	found := match.TryFiles(&x.request, static.Exists)

	switch {
	case found:
		// The file may have guards of its own.
		if x.guard(match) {
			x.runAction(match)
		}
	case x.actions.TryFiles.Else != nil:
		x.reroute(x.actions.TriedElse.URI.Expand(&x.request), x.actions.TriedElse.Label)
	default:
		x.refuse(cmp.Or(x.actions.TryFiles.Status, http.StatusNotFound))
	}
}

// guard applies the guards of a match. If it reports false, it has answered the request.
func (x *exchange) guard(match *route.Match) bool {
	switch {
	case x.auth.isSubrequest:
		return true
	case match.Forbidden:
		x.refuse(http.StatusForbidden)
	case !x.withinLimits(match.Limits):
		x.refuse(http.StatusTooManyRequests)
	case match.MaxBody > 0 && x.Request.ContentLength > match.MaxBody:
		x.refuse(http.StatusRequestEntityTooLarge)
	default:
		return x.authorize(match.Auth...)
	}

	return false
}

// passGuards applies the guards of the file or script that answers. If it reports false, it has answered the request.
func (x *exchange) passGuards(steps []route.GuardStep) bool {
	var match route.Match
	for _, step := range steps {
		match.Forbidden = match.Forbidden || step.Refuses
		match.Limits = append(match.Limits, step.Limits...)
		if g := step.Guards; g.BasicAuth != nil || g.AuthRequest != nil {
			match.Auth = append(match.Auth, g)
		}
	}

	return x.guard(&match)
}

// withinLimits reports whether the request is within its rate limits. Each limit counts the request
// only once, however often it is rerouted.
func (x *exchange) withinLimits(limits []*route.Limit) bool {
	countedBefore := len(x.limits) > 0
	for _, limit := range limits {
		if limit.Once && countedBefore || slices.Contains(x.limits, limit.Key) {
			continue
		}

		if wait, ok := x.awaitTurn(limit); !ok {
			seconds := int((wait + time.Second - 1) / time.Second) // rounded up
			x.out.Header().Set("Retry-After", strconv.Itoa(seconds))
			return false
		}

		x.limits = append(x.limits, limit.Key)
	}

	return true
}

// runAction answers or reroutes a request that has passed its guards.
func (x *exchange) runAction(match *route.Match) {
	switch a := x.actions; {
	case a.Redirect != nil:
		location := safeLocation(a.Redirect.To, a.RedirectTo.Expand(&x.request))
		x.redirect(location, cmp.Or(a.Redirect.Status, http.StatusFound))
	case a.Answer != nil:
		x.answer(a.Answer)
	case a.Reroute != nil:
		x.reroute(a.RerouteTo.URI.Expand(&x.request), a.RerouteTo.Label)
	case a.Files != nil:
		x.serveFile(match)
	case a.Pool == "":
		x.refuse(http.StatusNotFound)
	case a.RewriteForServer && !x.rewriteForServer(*match):
		x.refuse(http.StatusBadRequest)
	default:
		if x.findScript(match) {
			x.usePool(a.Pool)
		}
	}
}

// rewriteForServer applies the rule's rewrite to a copy of the request. It reports whether the new path is valid.
func (x *exchange) rewriteForServer(match route.Match) bool {
	x.forServer = new(x.request)
	return match.Rewrite(x.forServer)
}

// usePool answers from a pool, through the cache if possible.
func (x *exchange) usePool(name string) {
	// A rerouted request may still have the record of another pool.
	x.Pool = name
	x.ServerName = ""
	x.Retries = 0
	x.Cache = ""
	x.request.UpstreamHeader = nil

	if x.cacheable() {
		x.serveCached()
	} else {
		x.fetch(&x.out, x.Request)
	}
}

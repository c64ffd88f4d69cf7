// Package wire has the messages between directors and agents: reports, orders, and the status of the agent's parts
// inside them. It imports none of those parts, so the director doesn't either. The parts use the types under their own
// names, as aliases. See docs/design/privileges.md#directors-and-agents.
//
// The JSON of these types is promised, and so are their names in openapi.json, which test/api/describe lists.
package wire

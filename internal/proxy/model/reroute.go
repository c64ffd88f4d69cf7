package model

import "net/netip"

// A Target is where a request goes on within its site: the rules are looked up again, and their guards apply too.
type Target struct {
	URI   Template // the new path and query; empty keeps the request's
	Label string   // for the condition Label and the variable {label}; empty means Internal
}

// Internal is the label of a request that was rerouted without a label of its own. A client's request has none.
const Internal = "internal"

// MaxReroutes is how often one request may be rerouted, as in nginx. The next time it gets 500.
const MaxReroutes = 10

// TryFiles sets a request's path to the first of Names that exists. The rule's other actions then answer the request.
type TryFiles struct {
	Root  string     // empty means the root of the Files or FastCGI in force
	Names []Template // decoded paths, to which ReplacePrefix applies; one that ends in a slash must be a folder
	// If no name exists, the request is rerouted to Else, or gets Status.
	Else   *Target
	Status int
}

// A Map is a variable of a site, {map.NAME}, whose value depends on a text of the request.
type Map struct {
	Name    string // a map may use those before it
	Of      Template
	Cases   []Case // the first that matches counts
	Default Template
}

// A Case is one line of a Map.
type Case struct {
	Pattern    string         // a glob, or with Regex a regular expression, whose groups Value may use
	Networks   []netip.Prefix // instead of Pattern: the text is an address in one of them
	Regex      bool
	IgnoreCase bool
	Value      Template
}

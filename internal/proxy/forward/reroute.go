package forward

// divert reports whether a response that is about to begin gives way to a reroute.
func (x *exchange) divert(int) bool { return false }

// reroute has the rules looked up again for a raw path with its query, once the current action has returned.
func (x *exchange) reroute(uri, label string) { x.next = target{uri, label} }

// A target is where a request goes on. The zero value means nowhere.
type target struct{ uri, label string }

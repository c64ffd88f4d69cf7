package control

import (
	"context"
	"encoding/json"
	"fmt"
)

// A Change is an entry of the audit log: who asked to change what, and whether that succeeded.
type Change struct {
	Caller
	Operation string          `json:"operation"`         // its name in the API's description
	What      string          `json:"what"`              // what was done, or else the request's method and path
	Request   json.RawMessage `json:"request,omitempty"` // left out if it is large or may hold secrets
	Error     string          `json:"error,omitempty"`   // why it was refused or failed
}

// largestKept is the size in bytes of the largest request that is copied into an audit entry (a Change).
const largestKept = 4096

type changeKey struct{}

func changeOf(ctx context.Context) *Change {
	if c, ok := ctx.Value(changeKey{}).(*Change); ok {
		return c
	}
	return &Change{}
}

// Did sets the audit log's description of the current request. The text must read well after the user's name: "drained
// 192.0.2.7".
func Did(ctx context.Context, format string, args ...any) {
	changeOf(ctx).What = OneLine(fmt.Sprintf(format, args...))
}

// Failed records err in the audit entry of the current request, and returns err, which may be nil. It is for routes
// that report an error inside their stream instead of returning it.
func Failed(ctx context.Context, err error) error {
	if err != nil {
		changeOf(ctx).Error = err.Error()
	}
	return err
}

// keep stores the request in the audit entry, unless the request is secret, too large or empty. If the request has a
// Reason field, that becomes the entry's reason.
func (c *Change) keep(request any, secret bool) {
	text, err := json.Marshal(request)
	if err != nil {
		return
	}

	var said struct{ Reason string }
	if json.Unmarshal(text, &said) == nil && said.Reason != "" {
		c.Reason = OneLine(said.Reason)
	}

	if !secret && len(text) <= largestKept && string(text) != "{}" {
		c.Request = text
	}
}

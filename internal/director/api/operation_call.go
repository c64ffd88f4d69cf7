package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/net/control"
)

const (
	// pingTimeout is how long a command waits for the director to answer a ping before it bypasses the director.
	pingTimeout = 3 * time.Second
	// callTimeout is how long a command waits for an operation's result. The director may have to
	// wait for the data path's lock.
	callTimeout = time.Minute
)

var ping = reading(control.Op{
	Pattern: "GET /v1/ping",
	Name:    "ping",
	Role:    control.Reader,
	Summary: "Check that the API answers",
}, noOutput(func(control.None) error { return nil }))

// A DataPath is a command's access to the data path, through the director if possible. It is not
// safe for concurrent use.
type DataPath struct {
	Director *Client      // if nil, operations run in this process
	Reason   string       // for the audit log
	Warn     func(string) // called when a running director has to be bypassed
}

// errGoDirect means that the director has changed nothing, and that the command should do the work itself.
var errGoDirect = errors.New("the director can't do it")

// Call runs the operation in the director if one responds and can do it, and otherwise in this
// process. A change is never made twice: if the director may have received it but doesn't answer,
// Call returns an error.
func (o Operation[In, Out]) Call(ctx context.Context, d *DataPath, in In) (out Out, err error) {
	if d.directorResponds(ctx) {
		out, err = o.send(ctx, d, in)
		if !errors.Is(err, errGoDirect) {
			return out, err
		}
	}

	if ctx.Err() != nil {
		return out, ctx.Err()
	}

	return o.run(ctx, in)
}

// directorResponds pings the director. We check first because a change sent to a suspended process would be applied
// whenever it resumes.
func (d *DataPath) directorResponds(ctx context.Context) bool {
	if d.Director == nil {
		return false
	}

	ctx, cancel := context.WithTimeout(ctx, pingTimeout)
	defer cancel()

	err := d.Director.control.Call(ctx, ping.Pattern, nil, &control.None{})
	if errors.Is(err, context.DeadlineExceeded) {
		d.Warn("the director does not answer: using the data path directly")
		d.Director = nil
	}

	return err == nil
}

func (o Operation[In, Out]) send(ctx context.Context, d *DataPath, in In) (out Out, err error) {
	reads := o.describe == nil
	if request, err := json.Marshal(in); err != nil || garbled(request) || len(request) > maxRulesRequest {
		if !reads {
			d.Warn("the input is too large or not UTF-8: the director does not log this change")
		}
		return out, errGoDirect
	}

	ctx, cancel := context.WithTimeout(control.WithReason(ctx, d.Reason), callTimeout)
	defer cancel()

	var answer json.RawMessage
	err = d.Director.control.Call(ctx, o.Pattern, in, &answer)
	refusal, refused := errors.AsType[*Error](err)
	switch {
	case refused && directorCannotServe(refusal), errors.Is(err, ErrNotRunning), reads && !refused && (err != nil || garbled(answer)):
		return out, errGoDirect
	case refused, errors.Is(err, context.Canceled):
		return out, err
	case err != nil:
		return out, fmt.Errorf("the director has stopped answering: check whether the change was made before you repeat it: %w", err)
	}

	err = json.Unmarshal(answer, &out)
	return out, err
}

// directorCannotServe reports whether an API error is due to the director rather than the request.
// That is so if the director lacks the route, if its version differs from the data path's, or if it
// denies access (403) to a user who has the capabilities to open the data path directly.
func directorCannotServe(e *Error) bool {
	lacksRoute := e.Status == http.StatusNotFound && e.Field == ""
	if lacksRoute || e.Code == CodeOtherVersion {
		return true
	}

	return e.Status == http.StatusForbidden && pins.CheckPrivileges() == nil
}

// garbled reports whether JSON text has lost data, because encoding/json has replaced bytes that
// are not UTF-8. That happens, for example, if the reason given for an access rule is in GBK. Go
// 1.26 escapes the replacement character, and Go 1.27 does not.
func garbled(text []byte) bool {
	return bytes.Contains(text, []byte(`\ufffd`)) || bytes.Contains(text, []byte("\ufffd"))
}

package api

import (
	"context"
	"errors"
	"net/http"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/datapath/drain"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/control"
)

// An Operation reads or changes the data path. The director serves it as a route; a command calls
// that route or, without a director, runs the operation in its own process. Both run the same
// function, so results and errors are the same.
type Operation[In, Out any] struct {
	control.Op
	do       func(context.Context, In) (Out, error)
	describe func(In) string // describes a change for the audit log; nil for a read-only operation
}

func reading[In, Out any](op control.Op, do func(context.Context, In) (Out, error)) Operation[In, Out] {
	return Operation[In, Out]{Op: op, do: do}
}

func changing[In, Out any](op control.Op, do func(context.Context, In) (Out, error), describe func(In) string) Operation[In, Out] {
	return Operation[In, Out]{op, do, describe}
}

func (o Operation[In, Out]) route() control.Route { return control.Typed(o.Op, o.run) }

func (o Operation[In, Out]) run(ctx context.Context, in In) (Out, error) {
	out, err := o.do(ctx, in)
	if err == nil && o.describe != nil {
		control.Did(ctx, "%s", o.describe(in))
	}
	return out, dataPathError(err)
}

// Error codes that clients act on.
const (
	CodeNotLoaded    = "not_loaded"    // there is no data path
	CodeOtherVersion = "other_version" // another version of Drover has loaded it
	CodeNeedsBPF     = "needs_bpf"     // the data path is ip_vs, and only BPF can do this
	CodeLastServer   = "last_server"   // no other server of the service takes connections
)

// dataPathError converts the expected errors of the data path to API errors, and returns others unchanged.
func dataPathError(err error) error {
	conflict := func(code, field, advice string) error {
		return &Error{Status: http.StatusConflict, Code: code, Field: field, Message: err.Error() + advice}
	}
	_, otherVersion := errors.AsType[*datapath.OtherVersionError](err)
	_, needsBPF := errors.AsType[*active.NeedsBPFError](err)
	switch {
	case errors.Is(err, datapath.ErrNotLoaded):
		return conflict(CodeNotLoaded, "", ` in this network namespace ("drover datapath load" does it)`)
	case needsBPF:
		return conflict(CodeNeedsBPF, "", "")
	case otherVersion:
		return conflict(CodeOtherVersion, "", "")
	case errors.Is(err, drain.ErrLast):
		return conflict(CodeLastServer, "last", "")
	case errors.Is(err, drain.ErrWeightChanged), errors.Is(err, drain.ErrNotDraining), errors.Is(err, pins.ErrLocked):
		return control.Conflict("%v", err)
	case errors.Is(err, lvs.ErrNoService), errors.Is(err, lvs.ErrServiceNotDefined):
		return control.NotFound("service", "%v", err)
	case errors.Is(err, lvs.ErrNoDestination):
		return control.NotFound("server", "%v", err)
	}

	return err
}

// noContext wraps a function that takes no context so that it has the signature that an Operation needs. noInput and
// noOutput do the same for functions without an input or a result.
func noContext[In, Out any](f func(In) (Out, error)) func(context.Context, In) (Out, error) {
	return func(_ context.Context, in In) (Out, error) { return f(in) }
}

func noInput[Out any](f func() (Out, error)) func(context.Context, control.None) (Out, error) {
	return func(context.Context, control.None) (Out, error) { return f() }
}

func noOutput[In any](f func(In) error) func(context.Context, In) (control.None, error) {
	return func(_ context.Context, in In) (control.None, error) { return control.None{}, f(in) }
}

// oneAtATime serializes calls of an expensive function, so that many readers use no more CPU or memory than one.
func oneAtATime[In, Out any](f func(context.Context, In) (Out, error)) func(context.Context, In) (Out, error) {
	turn := make(chan struct{}, 1)
	return func(ctx context.Context, in In) (none Out, _ error) {
		select {
		case turn <- struct{}{}:
			defer func() { <-turn }()
			return f(ctx, in)
		case <-ctx.Done():
			return none, ctx.Err()
		}
	}
}

package control

import (
	"context"
	"encoding/json"
	"net/http"
	"reflect"
	"strings"
)

// An Op declares an API operation. The check of the caller's role, the audit entry and the OpenAPI description all come
// from it.
type Op struct {
	Pattern  string // method and path: "POST /v1/reload"
	Name     string // the function's name in generated clients: "reloadConfig"
	Summary  string
	Role     Role  // the lowest role that may call it
	ReadOnly bool  // it changes nothing, although it is not a GET
	Secret   bool  // the request may hold secrets, so the audit leaves it out
	Limit    int64 // the maximum size of the body, in bytes; 0: 1 MiB
}

// A Route handles one method and path. Typed and Raw create routes with the metadata for the OpenAPI description.
type Route struct {
	Pattern string // method and path, as http.ServeMux takes them
	Change  bool   // it changes something, and is audited
	Handle  func(w http.ResponseWriter, r *http.Request) error

	Op      Op
	In, Out reflect.Type
	Media   string // the media type of the response
}

// Role returns the lowest role that may call the route. If Op.Role is not set, that is Root for a route that changes
// something, and Reader for any other.
func (r *Route) Role() Role {
	switch {
	case r.Op.Role != 0:
		return r.Op.Role
	case r.Change:
		return Root
	}

	return Reader
}

// None is the request type of an API operation that takes no input, or the response type of one that returns nothing.
type None struct{}

// Typed makes a route that answers with JSON. In is a struct with json tags: the query of a GET or
// DELETE, otherwise the body. Its fields are required unless they have omitempty or omitzero.
func Typed[In, Out any](op Op, do func(context.Context, In) (Out, error)) Route {
	return Raw[In, Out](op, "application/json", func(w http.ResponseWriter, r *http.Request, in In) error {
		out, err := do(r.Context(), in)
		if err != nil {
			return err
		}

		if v := reflect.ValueOf(&out).Elem(); v.Kind() == reflect.Slice && v.IsNil() {
			v.Set(reflect.MakeSlice(v.Type(), 0, 0)) // an empty list is [], not null
		}

		Answer(w, http.StatusOK, out)
		return nil
	})
}

// Raw makes a route whose handler writes the HTTP response itself. The type parameter Out describes
// that response, or one item of a stream, for the OpenAPI description.
func Raw[In, Out any](op Op, media string, do func(http.ResponseWriter, *http.Request, In) error) Route {
	return Route{
		Pattern: op.Pattern,
		Change:  !op.ReadOnly && !strings.HasPrefix(op.Pattern, "GET "),
		Op:      op,
		In:      reflect.TypeFor[In](),
		Out:     reflect.TypeFor[Out](),
		Media:   media,
		Handle: func(w http.ResponseWriter, r *http.Request) error {
			var in In
			if err := readRequest(w, r, op.Limit, &in); err != nil {
				return err
			}
			changeOf(r.Context()).keep(in, op.Secret)
			return do(w, r, in)
		},
	}
}

// JobMedia is the media type of the response that a long-running route streams: one JSON value a line.
const JobMedia = "application/x-ndjson"

// Answer writes an HTTP response with the given status, and v as its JSON body.
func Answer(w http.ResponseWriter, status int, v any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(v) // a client that is gone misses nothing
}

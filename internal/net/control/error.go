package control

import (
	"cmp"
	"fmt"
	"net/http"

	"github.com/drover-lvs/drover/internal/text/input"
)

// An Error says why a request was refused.
type Error struct {
	Status  int    `json:"-"`               // of HTTP
	Message string `json:"error"`           // one sentence, for people
	Code    string `json:"code"`            // for programs: invalid, forbidden, not_found, conflict, refused, ...
	Field   string `json:"field,omitempty"` // the field of the request that is wrong
}

func (e *Error) Error() string { return e.Message }

var codes = map[int]string{
	http.StatusBadRequest:            "invalid",
	http.StatusUnauthorized:          "unauthorized",
	http.StatusForbidden:             "forbidden",
	http.StatusNotFound:              "not_found",
	http.StatusConflict:              "conflict",
	http.StatusRequestEntityTooLarge: "too_large",
	http.StatusUnprocessableEntity:   "refused",
	http.StatusTooManyRequests:       "busy",
	http.StatusServiceUnavailable:    "unavailable",
}

// Refuse returns an Error with an HTTP status and the Code that belongs to that status.
func Refuse(status int, message string) *Error {
	return &Error{Status: status, Message: input.ClipLines(message), Code: cmp.Or(codes[status], "internal")}
}

// At sets the request field that the error is about, and returns e.
func (e *Error) At(field string) *Error {
	e.Field = field
	return e
}

// Invalid returns a 400 error for a request field with an invalid value.
func Invalid(field, format string, args ...any) *Error {
	return Refuse(http.StatusBadRequest, fmt.Sprintf(format, args...)).At(field)
}

// NotFound returns a 404 error for a request field that names something that does not exist.
func NotFound(field, format string, args ...any) *Error {
	return Refuse(http.StatusNotFound, fmt.Sprintf(format, args...)).At(field)
}

// Conflict returns a 409 error for a valid request that can't be carried out in the current state.
func Conflict(format string, args ...any) *Error {
	return Refuse(http.StatusConflict, fmt.Sprintf(format, args...))
}

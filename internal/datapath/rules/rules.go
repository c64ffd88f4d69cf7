// Package rules reads and changes the data path's configuration in user-facing form: services, marks, access rules,
// tunes, timeouts, connections, and the text of "drover save". The commands and the API both call it.
//
// Each operation opens the data path of the caller's network namespace, and changes all or nothing. Invalid input
// yields a *control.Error that names the field. Without a data path the error is datapath.ErrNotLoaded.
package rules

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/net/control"
)

// read opens the data path for reading, without the writers' lock, and returns the result of calling f on it.
func read[T any](f func(active.Table) (T, error)) (T, error) { return withTable(false, f) }

// locked opens the data path for writing, and returns the result of calling f on it while it holds the writers' lock.
func locked[T any](f func(active.Table) (T, error)) (T, error) { return withTable(true, f) }

func withTable[T any](lock bool, f func(active.Table) (T, error)) (result T, err error) {
	err = active.With(lock, func(t active.Table) (err error) {
		result, err = f(t)
		return err
	})
	return result, err
}

// refused returns the HTTP 422 error for a well-formed value that the data path does not accept.
func refused(field, format string, args ...any) error {
	return control.Refuse(http.StatusUnprocessableEntity, fmt.Sprintf(format, args...)).At(field)
}

// inRequest rewords an error about a command-line flag so that it names the API request's field: "--dst x: expected
// ..." becomes "destination x: expected ...". path is the prefix that locates the field in the request.
func inRequest(path string, err error) error {
	e, ok := errors.AsType[*control.Error](err)
	if !ok {
		return err
	}

	message := e.Message
	if end := strings.IndexAny(message, " :"); strings.HasPrefix(message, "--") && end > 0 {
		message = e.Field + message[end:]
	}

	return control.Refuse(e.Status, message).At(path + e.Field)
}

// parseRules parses the "rules" list of a request. An error names the index of the bad rule.
func parseRules[Spec, Rule any](specs []Spec, parse func(Spec) (Rule, error)) (all []Rule, err error) {
	all = make([]Rule, len(specs))
	for i, spec := range specs {
		if all[i], err = parse(spec); err != nil {
			return nil, inRequest(fmt.Sprintf("rules[%d].", i), err)
		}
	}

	return all, nil
}

// Count is the API's response to a change of the access rules or mark rules: how many rules exist afterwards.
type Count struct {
	Rules int `json:"rules"` // how many rules exist afterwards
}

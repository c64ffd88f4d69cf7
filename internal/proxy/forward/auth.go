package forward

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"slices"

	"github.com/drover-lvs/drover/internal/proxy/htpasswd"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// An authState is what a request has learned about its client. It outlives reroutes.
type authState struct {
	isSubrequest bool // the request was made by auth_request
	verdicts     []verdict
}

// A verdict is the result of one check. A list of users or the URI and method of an auth_request
// identify the check.
type verdict struct {
	users       *htpasswd.List
	uri, method string

	refusal   int      // a status; 0 admits the request
	challenge []string // WWW-Authenticate, for status 401
}

// authorize applies the guards basic_auth and auth_request, in this order, as nginx does. If it
// reports false, it has answered the request.
func (x *exchange) authorize(guards ...*model.Guards) bool {
	for _, g := range guards {
		if g.BasicAuth == nil {
			continue
		}

		basic := x.config.auth.basic[g.BasicAuth]
		v := x.decide(verdict{users: basic.users}, x.checkPassword)
		v.challenge = basic.challenge

		if !x.enforce(v) {
			return false
		}
	}

	for _, g := range guards {
		if g.AuthRequest == nil {
			continue
		}

		uri := x.config.auth.uris[g.AuthRequest].Expand(&x.request)
		v := x.decide(verdict{uri: uri, method: x.request.Method}, x.checkAuthRequest)
		if !x.enforce(v) {
			return false
		}
	}

	return true
}

// decide calls check to complete v. If the request has had the same check, it returns the earlier verdict.
func (x *exchange) decide(v verdict, check func(*verdict)) verdict {
	i := slices.IndexFunc(x.auth.verdicts, func(earlier verdict) bool {
		return earlier.users == v.users && earlier.uri == v.uri && earlier.method == v.method
	})
	if i < 0 {
		i = len(x.auth.verdicts)
		x.auth.verdicts = append(x.auth.verdicts, v)
		check(&x.auth.verdicts[i])
	}

	return x.auth.verdicts[i]
}

// enforce reports whether a verdict admits the request, and otherwise refuses it.
func (x *exchange) enforce(v verdict) bool {
	switch {
	case v.refusal == 0:
		return true
	case x.clientLeft():
		x.abort(x.Request.Context.Err())
	case v.refusal == http.StatusUnauthorized && v.challenge != nil:
		for _, challenge := range v.challenge {
			x.out.Header().Add("Www-Authenticate", challenge)
		}
	case v.refusal == http.StatusServiceUnavailable:
		x.out.Header().Set("Retry-After", retryAfter)
	}

	x.refuse(v.refusal)
	return false
}

// checkPassword verifies the request's credentials. It refuses with the same statuses as nginx,
// also if the password file is missing or can't be read.
func (x *exchange) checkPassword(v *verdict) {
	name, password, ok := x.request.Credentials()
	if !ok {
		v.refusal = http.StatusUnauthorized
		return
	}

	err := x.config.auth.verifier.Verify(x.Request.Context, v.users, x.Client.Addr(), name, password)
	switch {
	case err == nil:
		x.User = name
		return
	case errors.Is(err, htpasswd.ErrWrong):
		v.refusal = http.StatusUnauthorized
	case errors.Is(err, htpasswd.ErrBusy):
		v.refusal = http.StatusServiceUnavailable
	case errors.Is(err, fs.ErrNotExist):
		v.refusal = http.StatusForbidden
		x.handler.passwordFault.set(err)
	default:
		v.refusal = http.StatusInternalServerError
		x.handler.passwordFault.set(err)
	}

	x.Err = fmt.Errorf("basic_auth: %w", err)
}

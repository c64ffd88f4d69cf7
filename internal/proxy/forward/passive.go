package forward

import (
	"slices"
	"strconv"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/upstream"
)

// watchHang counts the attempt as failed if its response is late. Its timeout would do that too,
// but few clients wait so long.
func (x *exchange) watchHang() {
	a := &x.attempt
	a.reported = false
	a.hang = nil

	if a.pool.Passive == nil || a.pool.Passive.Hang == 0 {
		return
	}

	if ended, _ := x.in.state(); ended { // else the server may be waiting for the client
		server := a.server
		began := time.Now()
		after := a.pool.Passive.Hang
		a.hang = time.AfterFunc(after, func() { server.Fail(began, "hung for "+after.String()) })
	}
}

// claimReport reports whether the attempt has yet to be counted for or against its server. It does so once.
func (a *attempt) claimReport() bool {
	first := !a.reported && (a.hang == nil || a.hang.Stop())
	a.reported = true
	return first
}

// reportResponse tells the pool of a response that has begun. How it ends may be up to the client, and does not count.
func (x *exchange) reportResponse(status int) {
	a := &x.attempt
	began := x.Start.Add(x.Connect)
	switch {
	case !a.claimReport():
	case a.pool.Passive != nil && slices.Contains(a.pool.Passive.Statuses, status):
		a.server.Fail(began, "got status "+strconv.Itoa(status))
	default:
		a.server.Succeed(began)
		for _, earlier := range a.pick.Tried {
			if status < 500 {
				earlier.Blame()
			}
		}
	}
}

// reportFailure tells the pool of an attempt without a response, unless the fault may be the client's.
func (x *exchange) reportFailure(err error) {
	a := &x.attempt
	if !a.claimReport() {
		return
	}

	ended, _ := x.in.state()
	failure := a.failure(err)
	fault := ""
	switch {
	case !ended: // the server may have given up on a slow upload
	case a.outcome == upstream.Lost && !a.received:
		if !a.reused { // else the server has only closed an idle connection
			fault = "got no answer"
		}
	case a.pool.Passive == nil:
	case a.outcome == upstream.Lost:
		fault = "broke off"
	case failure == model.FailedTimeout:
		fault = "timed out"
	case failure == model.FailedMalformed:
		fault = "got a malformed answer"
	}

	if fault != "" {
		a.server.Fail(x.Start.Add(x.Connect), fault)
	}
}

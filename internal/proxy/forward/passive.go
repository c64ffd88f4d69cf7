package forward

import (
	"net/http"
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

	// During an upload, the server may be waiting for the client.
	if ended, _ := x.in.state(); !ended {
		return
	}

	server := a.server
	began := time.Now()
	after := a.pool.Passive.Hang
	a.hang = time.AfterFunc(after, func() { server.Fail(began, "hung for "+after.String()) })
}

// claimReport reports whether the caller may count the attempt for or against its server. Only the
// first caller may, and only if the timer of watchHang has not counted the attempt.
func (a *attempt) claimReport() bool {
	if a.reported {
		return false
	}

	a.reported = true
	return a.hang == nil || a.hang.Stop()
}

// reportResponse updates the server's passive health when its response begins. How the response ends
// may be up to the client, and does not count.
func (x *exchange) reportResponse(status int) {
	a := &x.attempt
	if !a.claimReport() {
		return
	}

	began := x.Start.Add(x.Connect)
	if a.pool.Passive != nil && slices.Contains(a.pool.Passive.Statuses, status) {
		a.server.Fail(began, "got status "+strconv.Itoa(status))
		return
	}

	a.server.Succeed(began)

	// This server could answer, so the request was not the reason why the earlier servers failed.
	if status < http.StatusInternalServerError {
		for _, earlier := range a.pick.Tried {
			earlier.Blame()
		}
	}
}

// reportFailure counts an attempt without a response against its server, unless the fault may be the client's.
func (x *exchange) reportFailure(err error) {
	a := &x.attempt
	if !a.claimReport() {
		return
	}

	ended, _ := x.in.state()
	failure := a.failure(err)

	fault := ""
	switch {
	case !ended:
	// The server may have given up on a slow upload.
	case a.outcome == upstream.Lost && !a.received:
		// With a reused connection, the server may only have closed it as idle.
		if !a.reused {
			fault = "got no answer"
		}
	case a.pool.Passive == nil:
		// The faults below count only with passive_check.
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

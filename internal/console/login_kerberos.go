package console

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/drover-lvs/drover/internal/console/directory"
	"github.com/drover-lvs/drover/internal/net/control"
)

var (
	errNoTicket    = refusal(http.StatusUnauthorized, "no_ticket", "no Kerberos ticket was sent: run kinit, and use the console's host name")
	errWrongTicket = refusal(http.StatusForbidden, "wrong_ticket", "the Kerberos ticket gives no access: the console's log says why")
)

// A TicketLogin goes with a Kerberos ticket in the header "Authorization: Negotiate".
type TicketLogin struct {
	Code string `json:"code,omitempty"` // from the authenticator app, or a recovery code
}

// logInByTicket is the only route that asks for a ticket. Every other request uses the session that it starts.
func (c *Console) logInByTicket(ctx context.Context, in TicketLogin) (none control.None, err error) {
	v := visitOf(ctx)
	asked := c.now()

	if !c.directory.Kerberos() || c.store.empty() {
		return none, control.NotFound("", "logins by Kerberos are off")
	}

	scheme, token, _ := strings.Cut(v.r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Negotiate") {
		v.w.Header().Set("WWW-Authenticate", "Negotiate")
		return none, errNoTicket
	}

	u, err := c.checkTicket(ctx, token)
	if err == nil {
		err = c.startMember(v, u, asked, in.Code)
	}

	c.recordMemberLogin(v, u, "logInByTicket", "Kerberos", err)
	return none, err
}

// checkTicket returns the user of a ticket. Browsers send tickets unasked, so bad ones have a budget of their own, and
// don't block the password form.
func (c *Console) checkTicket(ctx context.Context, token string) (u directory.User, err error) {
	v := visitOf(ctx)
	client := budget{perTicket, source(v.from)}
	leave, ok := c.enterDirectory(client)
	defer leave()

	if !ok {
		return u, errBusy
	}

	if wait := c.limits.charge(c.now(), client); wait > 0 {
		return u, tooManyTries(v, wait)
	}

	u, err = c.directory.Accept(ctx, token, v.from)
	switch {
	case errors.Is(err, directory.ErrDown):
		err = errDirectoryDown
	case err != nil:
		return directory.User{Refusal: control.OneLine(err.Error())}, errWrongTicket
	case u.Role == 0:
		return u, errWrongTicket
	}

	c.limits.refund(c.now(), client)
	return u, err
}

package console

import (
	"context"

	"github.com/drover-lvs/drover/internal/net/control"
)

func (c *Console) sessionRoutes() []control.Route {
	return []control.Route{
		control.Typed(control.Op{
			Pattern: "POST /console/logout",
			Name:    "logOut",
			Role:    control.Reader,
			Summary: "End this session",
		}, c.logOut),
		control.Typed(control.Op{
			Pattern:  "POST /console/touch",
			Name:     "touchSession",
			Role:     control.Reader,
			ReadOnly: true,
			Summary:  "Report that the user is active",
		}, func(_ context.Context, none control.None) (control.None, error) { return none, nil }),
		control.Typed(control.Op{
			Pattern: "GET /console/sessions",
			Name:    "listSessions",
			Role:    control.Reader,
			Summary: "List your sessions; administrators see everybody's",
		}, c.listSessions),
		control.Typed(control.Op{
			Pattern: "DELETE /console/sessions",
			Name:    "endSession",
			Role:    control.Reader,
			Summary: "End one of the sessions that you see",
		}, c.endSession),
		control.Typed(control.Op{
			Pattern: "DELETE /console/sessions/others",
			Name:    "endOtherSessions",
			Role:    control.Reader,
			Summary: "End all sessions that you see, except this one",
		}, c.endOtherSessions),
	}
}

func (c *Console) visible(ctx context.Context, s *session) bool {
	caller := control.CallerOf(ctx)
	return c.alive(s) && (s.User == caller.Name || caller.Role >= control.Administrator)
}

func (c *Console) logOut(ctx context.Context, none control.None) (control.None, error) {
	own := visitOf(ctx).sessionID()
	c.sessions.end(func(s *session) bool { return s.ID == own })
	visitOf(ctx).deleteCookie(sessionCookie)
	control.Did(ctx, "logged out")
	return none, nil
}

func (c *Console) listSessions(ctx context.Context, _ control.None) ([]Session, error) {
	list := c.sessions.list(func(s *session) bool { return c.visible(ctx, s) })
	own := visitOf(ctx).sessionID()
	for i := range list {
		list[i].Current = list[i].ID == own
	}
	return list, nil
}

type sessionQuery struct {
	ID string `json:"id"`
}

func (c *Console) endSession(ctx context.Context, q sessionQuery) (none control.None, err error) {
	match := func(s *session) bool { return s.ID == q.ID && c.visible(ctx, s) }
	found := c.sessions.list(match)
	if len(found) == 0 {
		return none, control.NotFound("id", "there is no such session: it may have ended already")
	}

	c.sessions.end(match)
	control.Did(ctx, "ended the session of %s from %s", found[0].User, found[0].From)
	return none, nil
}

func (c *Console) endOtherSessions(ctx context.Context, none control.None) (control.None, error) {
	own := visitOf(ctx).sessionID()
	match := func(s *session) bool { return s.ID != own && c.visible(ctx, s) }
	if len(c.sessions.list(match)) == 0 {
		return none, control.NotFound("", "there are no other sessions")
	}

	c.sessions.end(match)
	control.Did(ctx, "ended all other sessions")
	return none, nil
}

package forward

import (
	"errors"

	"github.com/drover-lvs/drover/internal/proxy/route"
)

// findScript sets the request's Script, if its pool speaks FastCGI. If it reports false, it has answered the request.
func (x *exchange) findScript(*route.Match) bool { return true }

func (x *exchange) tryFastCGI() error { return errors.ErrUnsupported }

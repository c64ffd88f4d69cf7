package forward

import (
	"cmp"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

var defaultTransfer model.Transfer

// transfer returns the settings of the request's rule.
func (x *exchange) transfer() *model.Transfer {
	if x.actions == nil {
		return &defaultTransfer
	}
	return &x.actions.Transfer
}

// isOn reports whether a setting that is off by default has been turned on.
func isOn(setting *bool) bool { return setting != nil && *setting }

func (x *exchange) clientRead() time.Duration  { return cmp.Or(x.transfer().ClientRead, x.timeout) }
func (x *exchange) clientWrite() time.Duration { return cmp.Or(x.transfer().ClientWrite, x.timeout) }
func (x *exchange) serverRead() time.Duration  { return cmp.Or(x.transfer().ServerRead, x.timeout) }
func (x *exchange) serverWrite() time.Duration { return cmp.Or(x.transfer().ServerWrite, x.timeout) }

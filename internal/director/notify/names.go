package notify

import "github.com/drover-lvs/drover/internal/daemon/status"

// asWritten converts an event's virtual server and VRRP instance names back to the configuration
// file's encoding, such as GBK. A notify script written in that encoding compares the names byte by
// byte.
func (n *Notifier) asWritten(e status.Event) status.Event {
	e.VirtualServer = n.config.Written(e.VirtualServer)
	e.Instance = n.config.Written(e.Instance)
	if in := e.Origin.Instance; in != nil && in.WrittenName != "" { // a reload may have removed the instance from n.config
		e.Instance = in.WrittenName
	}
	return e
}

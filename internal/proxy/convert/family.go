package convert

import (
	"errors"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// A Family is IPv4 or IPv6. Drover's listener on [::] takes both, where nginx and HAProxy can keep them apart.
type Family string

// The families.
const (
	IPv4 Family = "IPv4"
	IPv6 Family = "IPv6"
)

// ErrOneFamily refuses a listener for one family, where no rule can tell the families apart.
var ErrOneFamily = errors.New("the proxy would take both IPv4 and IPv6 on this port: name the machine's address")

// KeepTo returns the rule that forbids the other family on a listener's address, such as ":80". It tests the local
// address, because a trusted proxy may name a client of either family.
func (l *Line) KeepTo(f Family, address string) model.Rule {
	other, pattern := IPv6, "*:* "
	if f == IPv6 {
		other, pattern = IPv4, "*.* "
	}

	l.Note("Drover takes " + string(other) + " on this port too, and answers it with 403")

	return Forbidden(l.At(), []model.Condition{{
		On:       model.Value,
		Name:     "{local_ip} {local_port}",
		Patterns: []string{pattern + strings.TrimPrefix(address, ":")},
	}})
}

package checker

import (
	"github.com/drover-lvs/drover/internal/text/charset"
	"github.com/drover-lvs/drover/internal/text/redact"
)

// Detail returns what a check probes beyond its kind and address, such as a URL path or a command.
func (c *Check) Detail() string { return charset.Readable(c.detail()) }

func (c *Check) detail() string {
	switch {
	case c.HTTP != nil && len(c.HTTP.URLs) > 0:
		return redact.URL(c.HTTP.URLs[0].Path)
	case c.Misc != nil:
		return c.Misc.Command[0]
	case c.File != nil:
		return c.File.Path
	case c.BFD != nil:
		return c.BFD.Name
	case c.DNS != nil:
		return c.DNS.Type + " " + c.DNS.Name
	case c.Dialog != nil:
		return c.Dialog.Protocol
	}

	return ""
}

package haproxy

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// A gap is a keyword that the export lacks, if it is in use.
type gap struct {
	keyword string
	inUse   bool
}

// reportGaps reports the gaps of a block that are in use, and whether there is one.
func (e *exporter) reportGaps(b *block, reason string, gaps ...gap) (found bool) {
	for _, g := range gaps {
		if g.inUse {
			e.lacks(b.At, g.keyword, reason)
			found = true
		}
	}

	return found
}

// exportable reports whether HAProxy gets all variables of a template.
func exportable(t model.Template) bool {
	return !slices.ContainsFunc(templatePart.FindAllString(withoutRaw(t), -1), func(part string) bool {
		return formats[part] == "" && !strings.HasPrefix(part, "{header.") &&
			!has("{host} {http_host} {uri} {query} {query_suffix} {scheme} {forwarded_for} {request_id}", part)
	})
}

// reduce removes from a block what the export lacks. If that is a guard or a condition, the block's
// requests get 403. If it decides their answer, they get 503.
func (e *exporter) reduce(b *block) {
	unknown := func(c model.Condition) bool { return c.On == model.Value && !exportable(model.Template(c.Name)) }
	if e.reportGaps(b, "the export lacks it, or one of its variables; these requests get 403",
		gap{"basic_auth", b.Guards.BasicAuth != nil}, gap{"auth_request", b.Guards.AuthRequest != nil}, gap{"when", slices.ContainsFunc(b.When, unknown)}) {
		b.When = slices.DeleteFunc(slices.Clone(b.When), unknown)
		b.Guards.Deny = convert.Everyone
	}

	a := &b.Actions
	if e.reportGaps(b, "the export lacks it; these requests get 503",
		gap{"rewrite", a.Rewrite != ""}, gap{"reroute", a.Reroute != nil}, gap{"try_files", a.TryFiles != nil}, gap{"fastcgi", e.fastCGI[a.Pool]},
		gap{"variable", slices.ContainsFunc(templatesOf(&model.Rule{Actions: *a}), func(t model.Template) bool {
			return !exportable(t)
		})}) {
		*a = model.Actions{Answer: &model.Answer{Status: 503}}
	}

	t := &a.Transfer
	on := func(setting *bool) bool { return a.Pool != "" && setting != nil && *setting }
	e.reportGaps(b, "HAProxy has nothing like it",
		gap{"accel_redirect", on(a.AccelRedirect)}, gap{"charset", a.Charset != ""},
		gap{"queue", b.Guards.Limit != nil && b.Guards.Limit.Queue > 0},
		gap{"buffer_requests", on(t.BufferRequests)}, gap{"buffer_responses", on(t.BufferResponses)})
	e.reportGaps(b, "the export has one setting for all blocks", gap{"all_headers", on(t.AllHeaders)},
		gap{"client_keepalive", t.ClientKeepAlive != nil && !*t.ClientKeepAlive},
		gap{"client_read_timeout", t.ClientRead != 0 && t.ClientRead != usualTimeout}, gap{"client_write_timeout", t.ClientWrite != 0 && t.ClientWrite != usualTimeout})
	e.reportGaps(b, "HAProxy has one timeout for a server", gap{"server_write_timeout", a.Pool != "" && t.ServerWrite != 0 && t.ServerWrite != t.ServerRead})
}

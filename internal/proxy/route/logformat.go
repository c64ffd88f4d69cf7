package route

import "github.com/drover-lvs/drover/internal/proxy/model"

// ParseLogFormat compiles the Format of an access log. The caller expands the variables that only a log has.
func ParseLogFormat(format model.Template) (Template, error) {
	return ParseTemplateWith(format, model.LogVariables)
}

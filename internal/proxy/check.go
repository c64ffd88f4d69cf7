package proxy

import (
	"github.com/drover-lvs/drover/internal/proxy/certs"
	"github.com/drover-lvs/drover/internal/proxy/forward"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// CheckFiles reads the pages and certificates that a configuration names, as a start or reload does. It opens no port.
func CheckFiles(c *model.Config) error {
	handler := forward.New(forward.Options{})
	defer handler.Close()
	rules, err := handler.Prepare(c)
	if err != nil {
		return AdviseOnAccess(err)
	}
	_, err = certs.New(certs.Options{Advise: AdviseOnAccess}).Prepare(c, rules.Table())
	return err
}

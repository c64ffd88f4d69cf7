package proxy

import (
	"errors"
	"time"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/certs"
	"github.com/drover-lvs/drover/internal/proxy/forward"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// CheckFiles reads the pages and certificates that a configuration names, as a start or reload
// does, and returns an error for each that can't be used, and a warning for each doubtful chain and
// password file. An error that belongs to no block is placed in line 1 of file. It opens no port.
func CheckFiles(file string, c *model.Config) []syntax.Finding {
	table, err := route.Compile(c)
	if err != nil {
		return findingsOf(file, err)
	}

	handler := forward.New(forward.Options{})
	defer handler.Close()

	rules, pages := handler.Prepare(c)
	findings := append(findingsOf(file, pages), rules.Warnings()...)
	findings = append(findings, findingsOf(file, forward.CheckBufferFolder(c.Buffers.Folder))...)

	prepared, certificates := certs.New(certs.Options{Advise: func(err error) error { return err }}).Prepare(c, table)
	if certificates == nil {
		return append(findings, prepared.ChainWarnings(time.Now())...)
	}

	return append(findings, findingsOf(file, certificates)...)
}

func findingsOf(file string, err error) (findings []syntax.Finding) {
	list, ok := errors.AsType[model.FileErrors](err)
	if !ok && err != nil {
		list = model.FileErrors{{At: syntax.Position{File: file, Line: 1}, Err: err}}
	}

	for _, e := range list {
		findings = append(findings, syntax.Finding{
			At:       e.At,
			Severity: syntax.Error,
			Reason:   AdviseOnAccess(e.Err).Error(),
		})
	}

	return findings
}

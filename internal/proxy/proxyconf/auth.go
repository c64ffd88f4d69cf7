package proxyconf

import (
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

var authRows = keyword.Table[block]{}

func (p *printer) auth(*model.Guards) {}

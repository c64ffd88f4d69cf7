package proxyconf

import (
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

var transferRows = keyword.Table[block]{}

var bufferRows = keyword.Table[model.Config]{}

func (p *printer) transfer(*model.Transfer) {}

func (p *printer) buffers(*model.Buffers) {}

package proxyconf

import (
	"errors"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

var transferRows = keyword.Table[block]{
	keyword.Of("buffer_requests", "[on|off]", "Reads the whole body before a server is picked, and sends it with Content-Length. "+
		"gRPC is never buffered, and FastCGI always. Default: off, which reads only the first 64K", transferSwitch,
		func(b *block) **bool { return &b.Actions.Transfer.BufferRequests }),
	keyword.Of("buffer_responses", "[on|off]", "Reads a response ahead of a slow client, which frees the server. Nothing is held back. "+
		"A server's `X-Accel-Buffering: no` turns it off for one response. Default: on", transferSwitch,
		func(b *block) **bool { return &b.Actions.Transfer.BufferResponses }),
	keyword.Of("pass_all_headers", "[on|off]", "Passes on request headers with `_` or `.` in their names, unless PHP would take one for "+
		"a header that the proxy sets or removes. Default: off", transferSwitch,
		func(b *block) **bool { return &b.Actions.Transfer.AllHeaders }),
	keyword.Of("client_keepalive", "[on|off]", "Keeps an HTTP/1 client's connection open after the response. Default: on", transferSwitch,
		func(b *block) **bool { return &b.Actions.Transfer.ClientKeepAlive }),
	keyword.Of("client_read_timeout", "TIME", "The longest silence of a client within its body. Default: `timeout`", timeout,
		func(b *block) *time.Duration { return &b.Actions.Transfer.ClientRead }),
	keyword.Of("client_write_timeout", "TIME", "The longest pause of a client in taking a response. Default: `timeout`", timeout,
		func(b *block) *time.Duration { return &b.Actions.Transfer.ClientWrite }),
	keyword.Of("server_read_timeout", "TIME", "The longest silence of a server that has the whole request. Default: `timeout`", timeout,
		func(b *block) *time.Duration { return &b.Actions.Transfer.ServerRead }),
	keyword.Of("server_write_timeout", "TIME", "The longest pause of a server in taking a request. Default: `timeout`", timeout,
		func(b *block) *time.Duration { return &b.Actions.Transfer.ServerWrite }),
	keyword.Of("tunnel_timeout", "TIME", "The longest silence in a WebSocket or a plain TCP connection. Default: 1h, or `timeout` if that is longer", timeout,
		func(b *block) *time.Duration { return &b.Actions.Transfer.Tunnel }),
}

var bufferRows = keyword.Table[model.Config]{
	keyword.Of("buffer_memory", "SIZE", "Memory for all buffered bodies. Each takes up to 64K, and then goes on in a file. Default: 32M", bufferSize,
		func(c *model.Config) *int64 { return &c.Buffers.Memory }),
	keyword.Of("buffer_disk", "SIZE", "Disk space for all buffered bodies. A request may take half of it, and a response an eighth. Default: 4G", bufferSize,
		func(c *model.Config) *int64 { return &c.Buffers.Disk }),
	keyword.Path("buffer_folder", "Where buffered bodies go, in files without names. The proxy's user must be able to write it. Default: $TMPDIR, or /var/tmp",
		func(c *model.Config) *string { return &c.Buffers.Folder }),
}

func transferSwitch(l *line) (*bool, error) {
	on, err := l.Switch()
	return &on, err
}

func bufferSize(l *line) (int64, error) {
	n, err := l.Size()
	if err == nil && n < 1<<20 {
		err = errors.New("expected a size of at least 1M")
	}
	return n, err
}

func (p *printer) transfer(t *model.Transfer) {
	p.transferSwitch("buffer_requests", t.BufferRequests)
	p.transferSwitch("buffer_responses", t.BufferResponses)
	p.transferSwitch("pass_all_headers", t.AllHeaders)
	p.transferSwitch("client_keepalive", t.ClientKeepAlive)
	p.duration("client_read_timeout", t.ClientRead, 0)
	p.duration("client_write_timeout", t.ClientWrite, 0)
	p.duration("server_read_timeout", t.ServerRead, 0)
	p.duration("server_write_timeout", t.ServerWrite, 0)
	p.duration("tunnel_timeout", t.Tunnel, 0)
}

func (p *printer) transferSwitch(keyword string, on *bool) {
	if on != nil {
		p.line(keyword, appendIf(nil, !*on, "off")...)
	}
}

func (p *printer) buffers(b *model.Buffers) {
	p.lineIf(b.Memory != 0, "buffer_memory", FormatSize(b.Memory))
	p.lineIf(b.Disk != 0, "buffer_disk", FormatSize(b.Disk))
	p.list("buffer_folder", b.Folder)
}

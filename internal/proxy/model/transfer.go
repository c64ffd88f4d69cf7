package model

import (
	"cmp"
	"time"
)

// Transfer says how bodies move between a client and a server. A zero timeout means Actions.Timeout.
type Transfer struct {
	BufferRequests  *bool // a server is picked only when the whole body has arrived; nil means off
	BufferResponses *bool // the response is read ahead of a slow client; nil means on
	AllHeaders      *bool // request headers pass although their names have more than letters, digits and hyphens
	ClientKeepAlive *bool // an HTTP/1 client's connection stays open after the response; nil means on

	ClientRead, ClientWrite time.Duration // the longest silence of a client within its body, and its longest pause in reading
	ServerRead, ServerWrite time.Duration // the same for a server
	Tunnel                  time.Duration // the longest silence on an upgraded or plain TCP connection
}

// Or returns t, with the fields that it leaves out taken from outer.
func (t Transfer) Or(outer Transfer) Transfer {
	return Transfer{
		cmp.Or(t.BufferRequests, outer.BufferRequests), cmp.Or(t.BufferResponses, outer.BufferResponses), cmp.Or(t.AllHeaders, outer.AllHeaders),
		cmp.Or(t.ClientKeepAlive, outer.ClientKeepAlive),
		cmp.Or(t.ClientRead, outer.ClientRead), cmp.Or(t.ClientWrite, outer.ClientWrite),
		cmp.Or(t.ServerRead, outer.ServerRead), cmp.Or(t.ServerWrite, outer.ServerWrite), cmp.Or(t.Tunnel, outer.Tunnel),
	}
}

// Buffers bound what all buffered bodies of a proxy take together. A zero field means the default.
type Buffers struct {
	Memory, Disk int64 // bytes
	Folder       string
}

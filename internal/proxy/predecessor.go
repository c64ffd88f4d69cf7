package proxy

import (
	"encoding/json"
	"fmt"
	"os"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/proxy/upstream"
)

// A Predecessor is the process that has started this one for an upgrade. A nil Predecessor's methods do nothing.
type Predecessor struct {
	channel *os.File // open for as long as this process lives, so that the predecessor sees its end
	in      *json.Decoder
	control *socket
	sockets map[string]*socket
	memory  upstream.Memory
}

// Inherit returns the process that this one is to replace, or nil. Call it before any other program is started.
func Inherit() (*Predecessor, error) {
	if os.Getenv(upgradeVariable) == "" {
		return nil, nil
	}

	if err := os.Unsetenv(upgradeVariable); err != nil {
		return nil, err
	}

	descriptor := firstDescriptor - 1
	next := func(name string) *os.File {
		descriptor++
		unix.CloseOnExec(descriptor)
		return os.NewFile(uintptr(descriptor), name)
	}

	p := &Predecessor{
		channel: next("predecessor"),
		control: &socket{file: next("control")},
		sockets: map[string]*socket{},
	}

	p.in = json.NewDecoder(p.channel)
	var o offer
	if err := p.in.Decode(&o); err != nil {
		return nil, fmt.Errorf("take over from the old proxy: %w", err)
	}

	for _, address := range o.Addresses {
		p.sockets[address] = &socket{file: next(address)}
	}

	p.memory = o.Memory
	return p, nil
}

// send ignores errors: without a predecessor, this process has the sockets to itself.
func (p *Predecessor) send(message any) {
	if p != nil {
		_ = json.NewEncoder(p.channel).Encode(message)
	}
}

// Refuse reports why this process can't take over.
func (p *Predecessor) Refuse(err error) { p.send(reply{Error: err.Error()}) }

// takeOver reports that this process serves, and waits until it is the main process.
func (p *Predecessor) takeOver(version string) {
	p.send(reply{Version: version})
	if p != nil {
		_ = p.in.Decode(&struct{}{})
	}
}

// release reports that this process has a successor, so that its end is not the proxy's.
func (p *Predecessor) release() { p.send(struct{}{}) }

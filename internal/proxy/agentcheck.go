package proxy

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/upstream"
)

const (
	agentTimeout = 2 * time.Second
	agentLine    = 512 // bytes
	agentClients = 256 // at once
)

// serveAgentCheck answers HAProxy's agent-check. HAProxy sends the line "POOL HOST:PORT", and gets that server's state.
func (p *Proxy) serveAgentCheck(l net.Listener) func() {
	slots := make(chan struct{}, agentClients)
	go func() {
		for {
			c, err := l.Accept()
			if errors.Is(err, net.ErrClosed) {
				return
			} else if err != nil { // such as too many open files
				time.Sleep(100 * time.Millisecond)
				continue
			}

			slots <- struct{}{}
			go func() {
				defer func() { <-slots }()
				defer c.Close()

				_ = c.SetDeadline(time.Now().Add(agentTimeout))
				line, _ := bufio.NewReader(io.LimitReader(c, agentLine)).ReadString('\n')
				name, server, _ := strings.Cut(strings.TrimSpace(line), " ")
				pool, _ := p.pools.PoolStatus(name)
				fmt.Fprintln(c, agentAnswer(&pool, server))
			}()
		}
	}()

	return nil
}

// agentAnswer returns the state of a server in HAProxy's words. A name has the state of its best
// address. Each answer sets both the administrative state and the health, because HAProxy keeps
// whichever an answer leaves out.
func agentAnswer(pool *upstream.PoolStatus, server string) string {
	answer := "down #unknown server"
	best := int64(-4)
	for i := range pool.Servers {
		s := &pool.Servers[i]
		if s.Host != server && s.Name != server {
			continue
		}

		rank := s.Share
		text := fmt.Sprintf("ready up %d%%", max(s.Share/10/int64(max(s.Configured, 1)), 1))
		switch {
		case s.Override != nil && upstream.Out(*s.Override):
			rank = -3
			text = "maint"
		case !s.Alive || pool.Sorry != nil && !pool.Quorum:
			rank = -2
			text = "ready down"
		case s.Share == 0:
			rank = -1
			text = "drain up"
		}

		if rank > best {
			answer = text
			best = rank
		}
	}

	return answer
}

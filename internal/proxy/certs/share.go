package certs

import (
	"context"
	"encoding/json"
	"net"
	"net/http"
	"time"

	"github.com/drover-lvs/drover/internal/net/trust"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

const (
	peerPath       = "/v1/certificates"
	largestMessage = 8 << 20 // bytes
	mostRecords    = 100     // in one answer
)

// A peerMessage is a question to a peer, or its answer. The maps are by host name.
type peerMessage struct {
	Node       string               `json:"node"`
	Directory  string               `json:"directory"`
	Have       map[string]time.Time `json:"have,omitempty"`  // asks for the certificates that were issued later
	Claim      string               `json:"claim,omitempty"` // asks whether the peer is ordering this name, or has failed to
	Busy       bool                 `json:"busy,omitempty"`  // it is ordering it
	Records    map[string]record    `json:"records,omitempty"`
	Challenges map[string]challenge `json:"challenges,omitempty"`
}

// ServePeers answers the nodes that have the same key, until l is closed.
func (m *Manager) ServePeers(l net.Listener, settings model.Peers) {
	mux := http.NewServeMux()
	mux.HandleFunc("POST "+peerPath, func(w http.ResponseWriter, r *http.Request) {
		var question peerMessage
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, largestMessage)).Decode(&question); err != nil {
			http.Error(w, "expected a message in JSON", http.StatusBadRequest)
			return
		}
		_ = json.NewEncoder(w).Encode(m.answer(question)) // the peer reports it
	})

	_ = trust.ServeTo(context.Background(), l, KeyOf(settings), trust.Proxy, mux, m.options.Log) // its error is that l is closed
}

func (m *Manager) answer(question peerMessage) peerMessage {
	c := m.config.Load()
	answer := peerMessage{
		Node:       m.id,
		Directory:  c.directory(),
		Records:    map[string]record{},
		Challenges: map[string]challenge{},
	}
	if question.Node == m.id || question.Directory != answer.Directory {
		return answer
	}

	if err := m.receive(c, question); err != nil {
		m.options.Log.Warn("A peer's certificate is refused", "error", err)
	}

	// The lock comes first: once it is free, the record has the result of the order.
	if a := c.autoNamed[question.Claim]; a != nil {
		answer.Busy = m.store.locked(a.name)
		m.restore(a) // a predecessor may have held the lock
	}

	for name, theirs := range question.Have {
		a := c.autoNamed[name]
		if a == nil {
			continue
		}
		if (name == question.Claim || a.have(answer.Directory).After(theirs)) && len(answer.Records) < mostRecords {
			answer.Records[name] = a.shared()
		}

		a.mu.Lock()
		if a.working && !a.challenge.Until.IsZero() && question.Claim == "" { // for a node that has started during the order
			answer.Challenges[name] = a.challenge
		}
		a.mu.Unlock()
	}

	return answer
}

func (a *auto) have(directory string) time.Time {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.issued(directory)
}

// shared returns the record for peers. It lacks a failure that only concerns this node.
func (a *auto) shared() record {
	a.mu.Lock()
	defer a.mu.Unlock()

	r := a.record
	if !r.Failure.Refused {
		r.Failure = failure{}
	}

	return r
}

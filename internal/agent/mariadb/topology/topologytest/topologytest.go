// Package topologytest builds the states of database servers for tests.
package topologytest

import (
	"context"
	"fmt"
	"net/netip"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/net/gtid"
)

// Healthy returns n servers at transaction 100: db1 as a read-only primary of epoch 5, and its witnesses.
func Healthy(n int) topology.Servers {
	var l topology.Servers
	for i := 1; i <= n; i++ {
		s := &topology.State{}
		s.Name = fmt.Sprint("db", i)
		s.Address = netip.AddrFrom4([4]byte{192, 0, 2, byte(i)})
		s.ID = uint32(i)
		s.Record = topology.Record{Epoch: 5, Name: "db1", ServerID: 1}
		SetPosition(&s.Facts, 100)

		if i > 1 {
			s.Witness = true
			s.Source.Host = "192.0.2.1"
		}
		l = append(l, s)
	}

	return l
}

// Running returns the servers of Healthy while db1 takes writes, in round 1 of a term with the arbiters.
func Running(n int, arbiters ...string) topology.Servers {
	l := Healthy(n)

	terms := topology.EncodeNote(topology.Terms{Round: 1, Arbiters: arbiters})
	for _, s := range l {
		s.Record.Notes = topology.Notes{topology.TermsNote: terms}
	}

	for _, replica := range l[1:] {
		replica.Acking = true
		replica.Source.IO = "Yes"
		replica.Source.Applying = true
	}

	primary := l[0]
	primary.Writable = true
	primary.SemiSync = true
	primary.AckerCount = n - 1

	return l
}

// SetPosition gives a server the transactions of db1 up to seq.
func SetPosition(f *topology.Facts, seq uint64) {
	position := gtid.List{{Server: 1, Seq: seq}}
	f.History = position
	f.Applied = position
	f.SlavePos = position
}

// Kill makes a server silent.
func Kill(s *topology.State) {
	*s = topology.State{Member: s.Member, Err: context.DeadlineExceeded}
}

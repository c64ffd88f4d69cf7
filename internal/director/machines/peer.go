package machines

import (
	"context"
	"encoding/json"
	"net"
	"net/http"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor/request"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/net/trust"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	// snapshotPath is where a director serves its status to its peers. The path includes the protocol version.
	snapshotPath    = "/v1/snapshot"
	largestSnapshot = 64 << 20
)

// A peer holds the polling state of another director.
type peer struct {
	contact
	snapshot *status.Snapshot // the last, or nil
	flows    map[string]status.Flow
	events   []status.Event
	mark     bookmark
}

func (p *Part) pollPeer(ctx context.Context, plan plan, d *peer) {
	client := trust.NewClient(plan.key, trust.Director, netip.AddrPortFrom(d.address, plan.DirectorPort), largestSnapshot)
	defer client.Close()

	for pause := time.Duration(0); sleep.For(ctx, pause) == nil; {
		asked := time.Now()
		answer := &news{}
		err := client.Call(ctx, snapshotPath, d.mark, answer)

		if ctx.Err() != nil {
			return
		}

		pause = askEvery
		p.change(func() []status.Event {
			if err == nil { // a large snapshot is fetched less often
				d.takeNews(answer, asked, plan.router)
				pause = min(max(askEvery, 10*time.Since(asked)), 5*askEvery)
			}
			return d.note(asked, err)
		})
	}
}

// answerPeers serves this director's snapshot, traffic and events to peer directors, until ctx
// ends. If it can't listen, it logs the error and retries, so a busy port does not stop this
// director from polling other machines.
func (p *Part) answerPeers(ctx context.Context, plan plan) {
	mux := http.NewServeMux()
	request.Serve(mux, p.admitRequest)

	mux.HandleFunc("POST "+snapshotPath, func(w http.ResponseWriter, r *http.Request) {
		var mark bookmark
		_ = json.NewDecoder(http.MaxBytesReader(w, r.Body, 4096)).Decode(&mark) // without a bookmark, all events are new

		s, err := p.newsSince(r.Context(), mark)
		if err != nil {
			panic(http.ErrAbortHandler) // we are stopping: hang up
		}

		control.Answer(w, http.StatusOK, s)
	})

	for pause := time.Duration(0); sleep.For(ctx, pause) == nil; pause = min(2*pause+time.Second, time.Minute) {
		l, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(netip.AddrPortFrom(plan.listen, plan.DirectorPort)))
		if err == nil {
			err = trust.Serve(ctx, l, plan.key, mux, p.host.Log)
		}
		if err != nil {
			p.host.Log.Error("can't answer other directors: free the port, or change director_port on all of them", "error", err)
		}
	}
}

// summary returns the peer's status, with its times converted to our clock. ownName is our router_id. A peer with the
// same router_id, as after copying the configuration, is named by its address.
func (d *peer) summary(ownName string) status.Peer {
	out := status.Peer{Name: d.address.String(), Address: d.address, Contact: d.Contact}
	s := d.snapshot
	if s == nil {
		return out
	}
	if s.Router != "" && s.Router != ownName {
		out.Name = s.Router
	}

	skew := d.LastSeen.Sub(s.At).Round(time.Second)
	out.Configured = s.Started.Add(skew)
	if s.Reload.At.After(s.Started) {
		out.Configured = s.Reload.At.Add(skew)
	}

	out.BGP = s.BGP.Summary()
	out.Clients = s.Verdict.Clients
	out.Alerts = s.Alerts

	for i := range s.VRRP {
		r := &s.VRRP[i]
		out.VRRP = append(out.VRRP, status.PeerRouter{
			Name:      r.Name,
			State:     r.State,
			Since:     r.Since.Add(skew),
			Addresses: r.Addresses,
		})
	}

	for _, problem := range s.Verdict.Problems {
		if !problem.Since.IsZero() {
			problem.Since = problem.Since.Add(skew)
		}
		out.Problems = append(out.Problems, problem)
	}

	return out
}

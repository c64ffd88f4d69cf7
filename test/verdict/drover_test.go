package verdict

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/net/trust"
	"github.com/drover-lvs/drover/internal/sys/namespace"
)

// startLimit is how long a director may take to answer, or to pass its first client_check.
const startLimit = time.Minute

func (r *rig) file(name string) string { return filepath.Join(r.lab.Folder(), name) }

// startDrover starts the machines that send the client_check, if the site has one, and then the director.
func (r *rig) startDrover() error {
	if r.Site.Checked {
		if _, err := trust.MakeKeys(r.lab.Folder()); err != nil {
			return err
		}

		start := r.startAgents
		if r.Site.hasPeer() {
			start = r.startPeer
		}
		if err := start(); err != nil {
			return err
		}
	}

	return r.startDirector(lab.Director)
}

func (r *rig) startAgents() error {
	for _, node := range r.Site.Servers {
		conf := r.file(node + ".conf")
		text := fmt.Sprintf("directors {\n key_file %s\n name %s\n client_check %v\n}\n",
			r.file(trust.Agent.FileName()), node, r.Site.vip())
		if err := os.WriteFile(conf, []byte(text), 0o644); err != nil {
			return err
		}

		agent := r.lab.Command(r.ctx, "drover", "agent", "-l", "-f", conf, "--state", r.file(node+".agent"))
		if _, err := r.lab.StartDaemon(r.ctx, node, node+"-agent", agent); err != nil {
			return err
		}
	}

	return nil
}

// startPeer moves a spare server to the director's network, and makes it a director that never holds the VIP.
func (r *rig) startPeer() error {
	s := r.Site
	move := fmt.Sprintf("ip address flush dev eth0 scope global; ip address add %v/%d dev eth0 %s; ip route replace default via %v",
		s.host(frontNet, peerHost), s.network(frontNet).Bits(), inFamily(s, "", "nodad"), s.gateway(lab.Director))
	if err := cmp.Or(r.shell(lab.Segment, "ip link set "+peer+"-eth0 master front"), r.shell(peer, move)); err != nil {
		return err
	}

	return r.startDirector(peer)
}

func (r *rig) writeConf(node string) error {
	director := setup{
		name:      map[string]string{lab.Director: lab.Director, peer: "peer"}[node],
		keyFile:   r.file(trust.Director.FileName()),
		caFile:    r.file("trusted.pem"),
		incidents: *incidents,
	}

	return errors.Join(
		os.WriteFile(director.caFile, certificates().trusted, 0o644),
		os.WriteFile(r.file(node+".conf"), []byte(r.Site.keepalivedConf(director, r.service)), 0o644),
	)
}

// startDirector loads a small data path, starts a director, and waits for its API.
func (r *rig) startDirector(node string) error {
	if _, err := r.lab.Exec(r.ctx, node, "drover", "datapath", "load", "--connections", "32768"); err != nil {
		return err
	}
	if err := r.writeConf(node); err != nil {
		return err
	}
	if err := r.startHook(node); err != nil {
		return err
	}

	director := r.lab.Command(r.ctx, "drover", "director", "-l", "-f", r.file(node+".conf"))
	process, err := r.lab.StartDaemon(r.ctx, node, node, director)
	if err != nil {
		return err
	}

	err = r.lab.Do(node, func() error {
		cookie, err := namespace.Cookie()
		r.directors[node] = control.NewClient(filepath.Join(pins.RunFolder(), fmt.Sprintf("director_%d.sock", cookie)), errors.New("no director runs"))
		return err
	})
	if err != nil {
		return err
	}

	for began := time.Now(); process.Alive() && time.Since(began) < startLimit && r.pause(50*time.Millisecond); {
		if r.directors[node].Do(r.ctx, "GET", "/v1/verdict", nil, &struct{}{}) == nil {
			return nil
		}
	}

	log, err := os.ReadFile(r.file(node + ".log"))
	return errors.Join(fmt.Errorf("the director on %s does not answer: %s", node, log), err)
}

// awaitCheck waits until the site's client_check, if it has one, has passed once. It never passes
// if the scheduler sends each sender's requests back to it, so three rounds will do too.
func (r *rig) awaitCheck() error {
	if !r.Site.Checked {
		return nil
	}

	var status struct {
		Checks []struct {
			Passed time.Time
			Rounds int
		} `json:"client_checks"`
	}

	for began := time.Now(); time.Since(began) < startLimit && r.pause(time.Second); {
		if err := r.directors[lab.Director].Do(r.ctx, "GET", "/v1/status", nil, &status); err != nil {
			return err
		}
		if len(status.Checks) > 0 && (!status.Checks[0].Passed.IsZero() || status.Checks[0].Rounds > 2) {
			return nil
		}
	}

	return fmt.Errorf("the client_check has not run: %+v", status.Checks)
}

// reload loads the edited service on all directors.
func (r *rig) reload() (err error) {
	for node, api := range r.directors {
		err = cmp.Or(err, r.writeConf(node), api.Do(r.ctx, "POST", "/v1/reload", struct{}{}, &struct{}{}))
	}
	return err
}

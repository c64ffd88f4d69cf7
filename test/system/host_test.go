package system

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/tier"
)

var (
	hostSeed  = flag.Uint64("host-seed", 1, "the seed of TestSlowHostChanges; 0: a new one")
	hostSteps = flag.Int("host-steps", 8, "the steps of TestSlowHostChanges in each of its labs")
)

// TestSlowHostChanges changes a director's host at random, under traffic. After each step clients
// are served, or the verdict is not ok. Once the host has all that they need again, both must be
// well.
func TestSlowHostChanges(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	seed := *hostSeed
	if seed == 0 {
		seed = rand.Uint64N(1e9)
	}

	for i, mode := range []lab.Mode{lab.DR, lab.NAT} {
		for j, hook := range []pins.Hook{pins.TC, pins.XDP} {
			t.Run(fmt.Sprint(mode, " at ", hook), func(t *testing.T) {
				t.Parallel()
				t.Logf("-host-seed=%d", seed)
				newChangingHost(t, mode, families[(seed+uint64(i+j))%2], hook, 4*seed+uint64(2*i+j)).change(*hostSteps)
			})
		}
	}
}

// A changingHost is a lab whose director holds the VIP by VRRP, and checks its servers.
type changingHost struct {
	*cluster
	hook   pins.Hook
	random *rand.Rand
}

func newChangingHost(t *testing.T, mode lab.Mode, family lab.Family, hook pins.Hook, seed uint64) *changingHost {
	cfg := lab.Config{Mode: mode, Family: family, Tuned: hook == pins.XDP}
	vips := map[lab.Family]string{lab.V4: "192.0.2.100", lab.V6: "fe80::100/64\n2001:db8:2::100"}[family]
	router := "vrrp_instance VI {\ninterface eth0\nvirtual_router_id 51\nversion 3\nadvert_int 0.1\nvirtual_ipaddress {\n" + vips + "\n}\n}\n"
	c, _ := directed(t, cfg, router+poolOf(cfg, family, "", 1, 2, 3))

	// Without this, Linux announces no new MAC address, and NAT's servers can use their gateway's
	// old one for 50 seconds.
	c.run(lab.Director, "sysctl -w net.ipv6.conf.all.ndisc_notify=1")
	if hook == pins.XDP {
		c.run(lab.Director, "drover datapath load --hook xdp")
	}

	t.Cleanup(func() {
		if t.Failed() {
			out, _ := c.Exec(context.WithoutCancel(t.Context()), lab.Director, "sh", "-c", "drover logs; drover datapath status; ip address; ip neigh")
			t.Log(string(out))
		}
	})

	return &changingHost{c, hook, rand.New(rand.NewPCG(seed, 0))}
}

func (h *changingHost) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

func (h *changingHost) change(steps int) {
	ctx, stop := context.WithCancel(h.t.Context())
	var traffic sync.WaitGroup
	defer traffic.Wait()
	defer stop()

	traffic.Go(func() {
		for tick := time.Tick(20 * time.Millisecond); ctx.Err() == nil; <-tick {
			_, _ = h.request()
		}
	})

	h.awaitHealthy("at the start")
	if h.Config.Mode == lab.NAT {
		h.losesDefaultRoute()
	}

	for range steps {
		port := oneOf(h.random, h.ports()...)
		c := oneOf(h.random, slices.Concat(linkChanges, harmlessChanges)...)
		h.t.Log(time.Now().Format(time.TimeOnly), c.name, port.Interface)
		if undo := c.do(h, port); undo != nil {
			h.awaitHonest(c.name)
			meanwhile := oneOf(h.random, harmlessChanges...)
			if h.random.IntN(2) == 0 {
				h.t.Log("meanwhile:", meanwhile.name)
				meanwhile.do(h, port)
			}

			undo()
		}

		h.awaitHealthy(c.name)
	}
}

func (h *changingHost) ports() []lab.Port {
	return slices.DeleteFunc(slices.Clone(h.Topology.Ports), func(p lab.Port) bool { return p.Node != lab.Director })
}

// losesDefaultRoute checks that the verdict names the cause, which no health check can notice.
func (h *changingHost) losesDefaultRoute() {
	undo := h.deleteDefaultRoute(lab.Port{})
	eventually(h.t, limit, func() string {
		if codes, err := h.problems(); !slices.Contains(codes, "no_default_route") {
			return fmt.Sprintf("without a default route: %q, %v", codes, err)
		}
		return ""
	})

	undo()
	h.awaitHealthy("the default route is back")
}

// awaitHonest waits until clients are served, or the verdict says that something is wrong.
func (h *changingHost) awaitHonest(step string) {
	eventually(h.t, limit, func() string {
		if codes, err := h.problems(); err != nil {
			return err.Error()
		} else if len(codes) > 0 {
			return ""
		}

		if unserved := h.unserved(); unserved != "" {
			return step + ": the verdict is ok, and " + unserved
		}

		return ""
	})
}

// awaitHealthy waits until every interface has its hook again, clients are served, and the verdict is ok.
func (h *changingHost) awaitHealthy(step string) {
	eventually(h.t, limit, func() string {
		if unserved := h.unserved(); unserved != "" {
			return step + ": " + unserved
		}

		problems, err := h.problems()
		if err != nil {
			return err.Error()
		}

		s := h.status()
		problems = append(problems, s.Problems()...)
		for _, i := range s.Interfaces {
			if i.Hook != h.hook {
				problems = append(problems, fmt.Sprintf("%s uses %s: %s", i.Name, i.Hook, i.Why))
			}
		}

		if len(problems) > 0 {
			return fmt.Sprintf("%s: clients are served, but %q", step, problems)
		}

		return ""
	})
}

// unserved complains unless requests in a row reach all servers.
func (h *changingHost) unserved() string {
	seen := map[string]bool{}
	for range 10 * len(lab.Servers) { // the other traffic takes its turns too
		server, err := h.request()
		if err != nil {
			return err.Error()
		}

		seen[server] = true
		if len(seen) == len(lab.Servers) {
			return ""
		}
	}

	return fmt.Sprint("only these servers answer: ", seen)
}

func (h *changingHost) request() (server string, err error) {
	response, err := h.client(500 * time.Millisecond).Get(h.url(h.Config.Family, "/"))
	if err != nil {
		return "", err
	}
	return response.Header.Get(lab.ServerHeader), response.Body.Close()
}

// problems returns the codes of the verdict's problems, without the notices.
func (h *changingHost) problems() (codes []string, err error) {
	var s status.Snapshot
	out, err := h.try(lab.Director, "drover status --json")
	if json.NewDecoder(strings.NewReader(out)).Decode(&s) != nil {
		return nil, fmt.Errorf("drover status: %w\n%s", err, out)
	}

	for _, p := range s.Verdict.Problems {
		if p.Level != status.Notice {
			codes = append(codes, string(p.Code))
		}
	}

	return codes, nil
}

package limit

import (
	"fmt"

	"github.com/drover-lvs/drover/internal/load"
	"github.com/drover-lvs/drover/internal/load/site"
)

const largerMachine = "Run the test on a larger or a separate machine, or on several at once."

func onGenerator(resource, why, advice string) *Bottleneck {
	return &Bottleneck{
		Kind:     OnGenerator,
		Role:     site.RoleGenerator,
		Resource: resource,
		Advice:   advice,
		Text:     "The load generator was the limit: " + why + ".",
	}
}

// generatorProcess returns the limit that this process has hit, or nil.
func generatorProcess(m *site.Measurement, t Target) *Bottleneck {
	// A slow site also makes connections pile up here. Then the site broke first.
	siteHeld := t.Latency == 0 || m.Response.P99 <= t.Latency
	switch {
	case m.Count(load.NoPorts) > 0 && siteHeld:
		return onGenerator("ports", "it ran out of local ports", "Widen net.ipv4.ip_local_port_range, set net.ipv4.tcp_tw_reuse=1, or use --keep-alive.")
	case m.Count(load.NoFiles) > 0 && siteHeld:
		return onGenerator("files", "it ran out of file descriptors", "Raise the limit with ulimit -n.")
	case m.GeneratorCPU >= fullProcess:
		return onGenerator("cpu", fmt.Sprintf("it used %.0f%% of the CPU that it can get", 100*m.GeneratorCPU), largerMachine)
	}

	return nil
}

// generatorMachine returns the resource that the generator's machine has run out of, or nil. Its disk and the memory
// of other programs don't slow the test down.
func generatorMachine(m *site.Measurement) *Bottleneck {
	for _, machine := range m.Machines {
		s := machine.Saturated
		if machine.Role == site.RoleGenerator && s != nil && s.Resource != "disk" && s.Resource != "memory" {
			return onGenerator(s.Resource, "its machine was saturated ("+s.Text+")", largerMachine)
		}
	}

	return nil
}

// generatorQueue returns a bottleneck if the requests that were sent met the target, so that only their wait missed it.
func generatorQueue(m *site.Measurement, t Target) *Bottleneck {
	sent := *m.Result
	unsent := m.Count(load.NotSent)
	sent.Requests = m.Requests - unsent
	sent.Failed = m.Failed - unsent
	sent.Latency = m.Response

	switch {
	case t.Missed(&sent) != "":
		return nil
	case m.PeakConnections >= m.MaxConnections:
		return onGenerator("connections", fmt.Sprintf("requests waited for one of its %d connections", m.MaxConnections), "Raise --connections.")
	case m.Latency.P99 > 2*m.Response.P99:
		return onGenerator("cpu", "it sent its requests late", largerMachine)
	}

	return nil
}

//go:build kernel61

package kernel

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	directord "github.com/drover-lvs/drover/internal/director"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/test/must"
)

// scenarioOf returns the number of the scenario that a line is about, and the line with ${ID} in place of its ID.
func scenarioOf(line string) (n int, rest string) {
	found := idPattern.FindStringSubmatch(line)
	if found == nil {
		return -1, line
	}
	id, _ := strconv.Atoi(found[1]) // the pattern has only digits
	return id - firstID, strings.ReplaceAll(strings.TrimSpace(line), found[1], "${ID}")
}

// observe returns what the daemon shows of each of so many scenarios. routers says whether any has a VRRP instance.
func (r *rival) observe(scenarios int, routers bool) []observation {
	all := make([]observation, scenarios)
	for n := range all {
		all[n] = observation{}
	}

	note := func(n int, key, value string) {
		if n >= 0 && n < scenarios {
			all[n][key] = value
		}
	}

	for line := range strings.Lines(r.saved(r.t)) {
		n, line := scenarioOf(line)
		if words := strings.Fields(line); words[0] == "-A" {
			note(n, "service "+words[2], strings.Join(words[3:], " "))
		} else {
			note(n, "server "+words[2]+" "+words[4], strings.Join(words[5:], " "))
		}
	}

	if routers && r.running() {
		for _, in := range r.instances() {
			n, _ := scenarioOf(in.name)
			note(n, "state", in.state)
			note(n, "priority", strconv.Itoa(in.priority))
		}
	}

	r.readFIFO()
	r.readCalls()

	for n, byKey := range r.events {
		for key, events := range byKey {
			if firstWord(key) == "calls" { // keepalived runs scripts side by side, so they have no order
				slices.Sort(events)
			}
			note(n, key, strings.Join(events, ", "))
		}
	}

	return all
}

func (r *rival) record(n int, key, event string) {
	if r.events[n] == nil {
		r.events[n] = map[string][]string{}
	}
	r.events[n][key] = append(r.events[n][key], event)
}

// readFIFO records the FIFO's new lines by the object that they are about. Only the lines of one object have an order.
func (r *rival) readFIFO() {
	buffer := make([]byte, 1<<16) // all that a pipe holds
	size, err := unix.Read(r.fifo, buffer)
	if errors.Is(err, unix.EAGAIN) {
		return
	}

	must.NoError(r.t, err)

	for line := range strings.Lines(string(buffer[:size])) {
		n, line := scenarioOf(line)
		words := strings.Fields(line)
		object := 2
		if words[0] == "RS" || strings.HasPrefix(line, "VS FWM") {
			object = len(words) - 1
		}

		r.record(n, "fifo "+strings.Join(words[:object], " "), strings.Join(words[object:], " "))
	}
}

// readCalls records the new lines of the script "call": an ID, an object, and the other arguments.
func (r *rival) readCalls() {
	text, _ := os.ReadFile(r.path("calls")) // there is none before the first call
	for line := range strings.Lines(string(text[r.callsRead:])) {
		if strings.HasSuffix(line, "\n") {
			r.callsRead += len(line)
			n, line := scenarioOf(line)
			words := strings.Fields(line)
			r.record(n, "calls "+words[1], strings.Join(words[2:], " "))
		}
	}
}

type router struct {
	name, state string
	priority    int
}

func (r *rival) instances() (all []router) {
	if !r.isDrover() {
		return r.dumpedInstances()
	}

	if r.client == nil {
		var socket string
		must.NoError(r.t, r.run(func() (err error) {
			socket, err = directord.RunFile(".sock")
			return err
		}))
		r.client = api.NewClient(socket)
	}

	ctx, cancel := context.WithTimeout(r.t.Context(), labTimeout)
	defer cancel()

	snapshot, err := r.client.Status(ctx)
	must.NoError(r.t, err)

	for _, in := range snapshot.VRRP {
		all = append(all, router{in.Name, in.State, in.Priority})
	}

	return all
}

// signalJSON is SIGRTMIN+2, on which keepalived writes keepalived.json.
const signalJSON = unix.Signal(36)

func (r *rival) dumpedInstances() (all []router) {
	var dumped []struct {
		Data struct {
			Name     string `json:"iname"`
			State    int    `json:"state"`
			Priority int    `json:"effective_priority"`
		} `json:"data"`
	}

	path := r.path("keepalived.json")
	must.NoError(r.t, errors.Join(os.RemoveAll(path), r.daemon.Process.Signal(signalJSON)))

	must.Eventually(r.t, path, func() bool {
		text, err := os.ReadFile(path)
		return err == nil && json.Unmarshal(text, &dumped) == nil || !r.running()
	})

	for _, in := range dumped {
		state := fmt.Sprint(in.Data.State)
		if names := []string{"INIT", "BACKUP", "MASTER", "FAULT"}; in.Data.State < len(names) {
			state = names[in.Data.State]
		}
		all = append(all, router{in.Data.Name, state, in.Data.Priority})
	}

	return all
}

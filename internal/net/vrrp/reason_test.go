package vrrp

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"
)

func TestReason(t *testing.T) {
	for name, c := range map[string]struct {
		priority int
		events   string
		want     Reason
	}{
		"backup":        {100, "2000", NeverMaster},
		"silence":       {100, "9000", MasterSilent},
		"resigned":      {100, "500 hear 0\n9000", MasterResigned},
		"lower":         {100, "500 hear 50\n9000", Preempted},
		"lower, higher": {100, "500 hear 50\n600 hear 150\n9000", MasterSilent},
		"lower, fault":  {100, "500 hear 50\n600 fault\n700 well\n9000", MasterSilent},
		"owner":         {255, "1", Preempted},
	} {
		m := NewMachine(instance(c.priority).Settings)
		play(t, m, "0 begin\n"+c.events)
		if m.reason != c.want {
			t.Errorf("%s: %d, want %d", name, m.reason, c.want)
		}
	}
}

func TestLastHeaderFault(t *testing.T) {
	for fault, want := range map[Fault]Fault{FaultTTL: FaultTTL, FaultVersion: FaultVersion, FaultChecksum: FaultChecksum, FaultAuth: ""} {
		var s Stats
		s.count(fault)
		if s.LastHeaderFault != want {
			t.Errorf("%s: %q, want %q", fault, s.LastHeaderFault, want)
		}
	}
}

func TestOnInvalid(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &segment{}
		got := make(chan string, 100)
		ours := newHost(s, "ours", 1, time.Now(), new([]string))
		theirs := newHost(s, "theirs", 2, time.Now(), new([]string))
		defer ours.stop()
		defer theirs.stop()

		ours.loop.Do(func() {
			ours.options.OnInvalid = func(name string, kind Fault, sender netip.Addr) {
				got <- name + ", " + string(kind) + ", " + sender.String()
			}
		})

		other := instance(255)
		other.Auth = AuthPass
		ours.set(instance(100))
		theirs.set(other)
		if got, want := <-got, "VI_1, auth type mismatch, 192.0.2.2"; got != want || theirs.Status()[0].Reason != Preempted {
			t.Errorf("%s, want %s; %+v", got, want, theirs.Status())
		}
	})
}

func TestGroupState(t *testing.T) {
	for members, want := range map[[2]State]State{
		{Master, Init}: Master, {Init, Master}: Master, {Master, Backup}: Backup, {Backup, Master}: Backup, {Master, Failed}: Failed,
	} {
		if got := GroupState(members[:], func(s State) State { return s }); got != want {
			t.Errorf("%v: %v, want %v", members, got, want)
		}
	}
}

package pool

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/lvs"
)

// TestTakeOut has a letter for each server: "+" serves, "-" is out, and R, S and W are suspects
// that refuse, are silent, or wait for their checks.
func TestTakeOut(t *testing.T) {
	for _, row := range []struct {
		name, servers, want string
		quorum              int
		sorry               bool
	}{
		{name: "one refuses", servers: "+R+", want: "+-+"},
		{name: "most refuse", servers: "RR+", want: "--+"},
		{name: "the last refuses", servers: "RR-", want: "-+-"},
		{name: "all refuse, with a sorry server", servers: "RR", sorry: true, want: "--"},
		{name: "refusals break a quorum", servers: "RR+", quorum: 2, want: "--+"},
		{name: "one of two is silent", servers: "S+", want: "-+"},
		{name: "all of three are silent", servers: "SSS", want: "-++"},
		{name: "all of four are silent", servers: "SSSS", want: "--++"},
		{name: "half of those that pass their checks", servers: "SSS--", want: "-++--"},
		{name: "the last is silent", servers: "S-", sorry: true, want: "+-"},
		{name: "silence keeps a quorum", servers: "SS++", quorum: 3, want: "-+++"},
		{name: "a refusal goes before silence", servers: "SR", want: "+-"},
		{name: "one waits for its checks", servers: "W+", want: "-+"},
		{name: "it is needed", servers: "WR", want: "+-"},
		{name: "the quorum needs one", servers: "WW+", quorum: 2, want: "-++"},
	} {
		t.Run(row.name, func(t *testing.T) {
			vs := &config.VirtualServer{Quorum: row.quorum}
			if row.sorry {
				vs.Sorry = &config.RealServer{}
			}

			var verdicts []Verdict
			var suspects []Suspect
			for i, letter := range row.servers {
				vs.RealServers = append(vs.RealServers, config.RealServer{Destination: lvs.Destination{Weight: 1}})
				verdicts = append(verdicts, Verdict{Alive: letter != '-'})
				if doubt := map[rune]Doubt{'R': Refuses, 'S': Silent, 'W': Recovering}[letter]; doubt != 0 {
					suspects = append(suspects, Suspect{i, doubt})
				}
			}

			TakeOut(vs, verdicts, suspects)
			got := ""
			for _, v := range verdicts {
				got += map[bool]string{true: "+", false: "-"}[v.Alive]
			}

			if got != row.want {
				t.Errorf("%s becomes %s, want %s", row.servers, got, row.want)
			}
		})
	}
}

// TestQuorumLostByProbes has a word for each step, and in it a letter for each server: "+" serves,
// "-" fails a check, "p" fails a probe, and "s" starts slowly. The quorum is 25 with a hysteresis
// of 5, and each server has weight 10.
func TestQuorumLostByProbes(t *testing.T) {
	for steps, want := range map[string]bool{
		"+++ ++p":         false, // it has its quorum
		"+++ +pp":         true,
		"+++ +p-":         true,
		"+++ +p- ++-":     true, // the hysteresis keeps the quorum from returning
		"+++ +pp +ss":     true,
		"+++ +ss":         false,
		"+++ +pp p--":     false,
		"+++ +-- +p-":     false,
		"+++ +pp +-- ++-": false,
		"+++ +pp +++":     false,
	} {
		server := config.RealServer{Destination: lvs.Destination{Weight: 10}}
		vs := &config.VirtualServer{Quorum: 25, Hysteresis: 5, RealServers: []config.RealServer{server, server, server}}
		state := NewState(vs)
		for step := range strings.FieldsSeq(steps) {
			var verdicts []Verdict
			for _, letter := range step {
				verdicts = append(verdicts, map[rune]Verdict{'+': {Alive: true}, 'p': {Probed: true}, 's': {Alive: true, Ramp: 1}}[letter])
			}
			state, _ = Next(vs, state, verdicts)
		}

		if state.Probed != want {
			t.Errorf("%s: the servers keep their connections: %t, want %t", steps, state.Probed, want)
		}
	}
}

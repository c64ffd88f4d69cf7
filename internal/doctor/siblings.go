package doctor

import (
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

const (
	// comparedFor is how old the samples may be with which a server is compared with its siblings.
	comparedFor = 30 * time.Second
	// A server begins to stand out if chance explains the difference this seldom, and goes on until it does so often.
	// Each poll is a new throw of the dice.
	seldom = 1e-6
	often  = 1e-2
	// leastAnswer is how many bytes a connection must lack, beside its siblings', to have missed an answer.
	leastAnswer = 32
)

// compareServers corrects the outcomes in f.sampled by what the other servers of each service show.
func (f *Facts) compareServers(now time.Time) {
	for _, first := range f.servers {
		servers := *first.siblings
		if first != servers[0] || len(servers) < 2 {
			continue
		}

		all := f.samplesOf(servers)
		for _, s := range servers {
			if s.finding == nil {
				excuseCompanions(f.sampled[s], all)
			}
		}

		all = f.samplesOf(servers)
		usual := usualAnswer(all)
		for _, s := range servers {
			s.singleOut(f.sampled[s], all, usual, now)
		}
	}
}

// excuseCompanions drops a server's doubtful failures, if most of them began together with a served connection of
// the same client. A scheduler that takes turns then sends each page to one server, and each long poll, spare
// connection or missing icon to another. That is no excuse for a server that used to serve its share of such bursts.
func excuseCompanions(own, all []sample) {
	isDoubtful := func(v sample) bool { return v.hasSuspicion() || v.outcome == waiting || v.outcome == denied }
	if !slices.ContainsFunc(own, isDoubtful) {
		return
	}

	// If other clients often came in between, the turns would not stay in step.
	meanGap := all[len(all)-1].Began.Sub(all[0].Began) / time.Duration(len(all))
	together := min(meanGap/4, time.Second)

	doubtful, accompanied, servedInBursts := 0, 0, 0
	for _, v := range own {
		inBurst := hasCompanion(v, all, together)
		switch {
		case isDoubtful(v) && inBurst:
			doubtful++
			accompanied++
		case isDoubtful(v):
			doubtful++
		case inBurst && v.isServedAtOnce():
			servedInBursts++
		}
	}

	if 3*accompanied < 2*doubtful || servedInBursts >= leastFailures {
		return
	}

	for i := range own {
		if v := &own[i]; isDoubtful(*v) {
			v.suspicion = undecided
			if v.failed() {
				v.outcome = undecided
			}
		}
	}
}

func (v sample) hasSuspicion() bool { return v.suspicion != undecided }

func (v sample) isServedAtOnce() bool {
	return v.outcome == served && !v.hasSuspicion() && !answeredLate(v.Sample)
}

// hasCompanion reports whether another server has served v's client at about the same time. all is sorted by time.
func hasCompanion(v sample, all []sample, within time.Duration) bool {
	from, _ := slices.BinarySearchFunc(all, v.Began.Add(-within), func(other sample, at time.Time) int {
		return other.Began.Compare(at)
	})

	for _, other := range all[from:] {
		if other.Began.Sub(v.Began) > within {
			break
		}
		if other.isServedAtOnce() && other.Client.Addr() == v.Client.Addr() && other.Destination != v.Destination {
			return true
		}
	}

	return false
}

// singleOut turns the suspicions about a server's samples into failures, if its siblings' samples raise far fewer.
// A client that falls silent is a suspect only if it has got less than the usual answer.
func (s *server) singleOut(own, all []sample, usual uint32, now time.Time) {
	stoodOut := s.standsOut
	s.standsOut = false

	first := slices.IndexFunc(own, sample.hasSuspicion)
	if first < 0 {
		return
	}

	if size := usualAnswer(own); size > 0 { // its certificate may be shorter than the others'
		usual = min(usual, size)
	}
	if !stoodOut { // later, only its broken answers may be left to go by
		s.wholeAnswer = usual
	}

	isSuspect := func(v sample) bool {
		return v.hasSuspicion() && (v.suspicion != silent || v.FromClient.Acked+leastAnswer < s.wholeAnswer)
	}

	// A younger sample may yet fall silent.
	from, to := own[first].Began, now.Add(-answerTime)
	mine := shareOf(own, from, to, isSuspect)
	theirs := shareOf(all, from, to, isSuspect).without(mine)
	doubts := shareOf(all, from, to, sample.hasSuspicion).without(shareOf(own, from, to, sample.hasSuspicion))
	silenceIsUsual := 2*doubts.suspects > doubts.all

	chance := mine.chanceBeside(theirs)
	oneClientsHabit := clientsAmong(own, isSuspect) < leastFailures && !s.spreadsClients()
	begins := chance < seldom && mine.isFarAbove(theirs) && !oneClientsHabit && !silenceIsUsual
	s.standsOut = begins || stoodOut && chance < often

	for i := range own {
		if v := &own[i]; s.standsOut && isSuspect(*v) {
			v.outcome = v.suspicion
			v.standsOut = true
		}
	}
}

// spreadsClients reports whether the server's service sends the connections of one client to different servers.
func (s *server) spreadsClients() bool {
	return s.service != nil && s.service.Flags&lvs.Persistent == 0 && slices.Contains(spreadingSchedulers, s.service.Scheduler)
}

// usualAnswer returns how many bytes three quarters of the samples that ended well have got at least, or 0.
func usualAnswer(samples []sample) uint32 {
	var sizes []uint32
	for _, v := range samples {
		if v.outcome == served && !v.hasSuspicion() {
			sizes = append(sizes, v.FromClient.Acked)
		}
	}

	if len(sizes) == 0 {
		return 0
	}

	slices.Sort(sizes)
	return sizes[len(sizes)/4]
}

// clientsAmong returns how many clients the matching samples have.
func clientsAmong(samples []sample, matches func(sample) bool) int {
	clients := map[netip.Addr]bool{}
	for _, v := range samples {
		if matches(v) {
			clients[v.Client.Addr()] = true
		}
	}

	return len(clients)
}

// A share says how many of some samples are suspects.
type share struct{ suspects, all int }

func (s share) without(part share) share { return share{s.suspects - part.suspects, s.all - part.all} }

// shareOf counts the samples that began from one time to another, and show something.
func shareOf(samples []sample, from, to time.Time, isSuspect func(sample) bool) (s share) {
	for _, v := range samples {
		switch {
		case v.Began.Before(from), v.Began.After(to):
		case isSuspect(v):
			s.suspects++
			s.all++
		case v.outcome != undecided:
			s.all++
		}
	}

	return s
}

// isFarAbove reports whether a share is at least a third, and four times the other.
func (s share) isFarAbove(other share) bool {
	return 3*s.suspects >= s.all && s.suspects*other.all >= 4*other.suspects*s.all
}

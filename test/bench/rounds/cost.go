package rounds

import (
	"fmt"
	"os"
	"time"
)

// A Cost is the time of a job, in seconds. CPU counts the whole machine, so that it includes the job's servers.
type Cost struct{ CPU, Wall float64 }

// Plus returns the sum of two costs.
func (c Cost) Plus(other Cost) Cost { return Cost{c.CPU + other.CPU, c.Wall + other.Wall} }

// Minus returns c without other.
func (c Cost) Minus(other Cost) Cost { return Cost{c.CPU - other.CPU, c.Wall - other.Wall} }

var start = time.Now()

// Clock returns a reading, to be subtracted from a later one.
func Clock() Cost {
	const ticksPerSecond = 100

	var user, nice, system, idle, wait, irq, softIRQ float64
	text, _ := os.ReadFile("/proc/stat") // Sscanf fails too
	if _, err := fmt.Sscanf(string(text), "cpu %f %f %f %f %f %f %f", &user, &nice, &system, &idle, &wait, &irq, &softIRQ); err != nil {
		panic(fmt.Errorf("read /proc/stat: %w", err))
	}

	return Cost{(user + nice + system + irq + softIRQ) / ticksPerSecond, time.Since(start).Seconds()}
}

// Measure returns the cost of a job.
func Measure(job func()) Cost {
	before := Clock()
	job()
	return Clock().Minus(before)
}

// A Race collects what jobs cost Drover and a peer, round by round.
type Race struct {
	names []string
	jobs  map[string]*racedJob
}

type racedJob struct {
	Case     string `json:"case"`
	CPU      Values `json:"cpu"`
	Wall     Values `json:"wall"`
	PeerCPU  Values `json:"peer_cpu"`
	PeerWall Values `json:"peer_wall"`
}

// Add adds one round of a job.
func (r *Race) Add(name string, ours, peers Cost) {
	if r.jobs == nil {
		r.jobs = map[string]*racedJob{}
	}
	if r.jobs[name] == nil {
		r.names = append(r.names, name)
		r.jobs[name] = &racedJob{Case: name}
	}

	j := r.jobs[name]
	j.CPU = append(j.CPU, ours.CPU)
	j.Wall = append(j.Wall, ours.Wall)
	j.PeerCPU = append(j.PeerCPU, peers.CPU)
	j.PeerWall = append(j.PeerWall, peers.Wall)
}

// Table returns a row for each job.
func (r *Race) Table(title string) *Table {
	t := &Table{Title: title, Columns: []string{"job", "seconds", "CPU / peer's", "wall / peer's"}}
	for _, name := range r.names {
		j := r.jobs[name]
		t.Row(j, name, fmt.Sprintf("%.0f", j.Wall.Median()), j.CPU.Over(j.PeerCPU).Text(2), j.Wall.Over(j.PeerWall).Text(2))
	}

	t.Note("The CPU time is the whole machine's, so nothing else may run.")
	return t
}

package demo

import (
	"time"

	"github.com/drover-lvs/drover/internal/lab"
)

// An Event is one step of a demo, sent in display order. It is a Scene, Heading, Text, Table,
// Command, Waiting, Answers, Crossing, Sightings, Outage or Check.
type Event interface{ event() }

// A Scene is the event that shows the lab's nodes and networks once the lab is up.
type Scene struct{ Lab lab.Status }

// A Heading is the title of the next part of a demo.
type Heading string

// Text is an explanation or a drawing, with its line ends.
type Text string

// A Table is a list of observations. Each row has one cell for each column.
type Table struct {
	Columns []string
	Rows    [][]string
}

// Command is a command line that ran on a node, with its output.
type Command struct{ Node, Line, Output string }

// Waiting is a progress message that says what the demo is doing. It is valid until the next event. If the work can be
// counted, Done is the finished amount and Of the total; otherwise both are 0.
type Waiting struct {
	Text     string
	Done, Of int
}

// Answers is the event that shows how many of the demo's requests each real server answered.
type Answers struct {
	Requests int
	Servers  []Share
}

// A Crossing is one packet before and after the director.
type Crossing struct {
	Packet        string // a title that says which packet this is
	Before, After string // the sending and the receiving node
	Rows          []CrossingRow
	Rest          int  // bytes in none of the rows
	RestChanged   bool // whether any of those bytes changed
}

// A CrossingRow is one header field of a packet, with its values before and after the director. Before is empty if the
// director added the field.
type CrossingRow struct {
	Field, Before, After string
	Changed              bool
}

// Sightings lists how many reply packets from Source crossed each switch port.
type Sightings struct {
	Source string
	Ports  []Sighting
}

// A Sighting is a switch port and how many packets from the VIP crossed it.
type Sighting struct {
	Node    string
	Packets int
}

// An Outage is what the clients saw while a component was down.
type Outage struct {
	What     string
	Requests int // requests begun during the outage, each on its own connection
	Failed   int
	Silence  time.Duration // the longest time without an answer
	Open     int           // downloads and uploads that were open before
	Broken   int           // how many of the Open transfers broke
	Longest  time.Duration // the longest stall of a transfer that survived
}

// A Check is something that must hold, and whether it does.
type Check struct {
	Name   string `json:"name"`
	OK     bool   `json:"ok"`
	Detail string `json:"detail"`
}

func (Scene) event()     {}
func (Heading) event()   {}
func (Text) event()      {}
func (Table) event()     {}
func (Command) event()   {}
func (Waiting) event()   {}
func (Answers) event()   {}
func (Crossing) event()  {}
func (Sightings) event() {}
func (Outage) event()    {}
func (Check) event()     {}

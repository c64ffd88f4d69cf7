package pool

// ChangeKind identifies the type of a Change in a pool.
type ChangeKind int

// The kinds of change. SorryIn and SorryOut mean that the sorry server starts or stops serving.
const (
	ServerUp ChangeKind = iota + 1
	ServerDown
	WeightChanged
	QuorumUp
	QuorumDown
	SorryIn
	SorryOut
	QuorumMissing // a sorry server begins to serve in a pool that had no quorum to lose
)

// A Change is one difference between two successive states of a pool.
type Change struct {
	Kind               ChangeKind
	Server             int   // index of the real server, or -1
	From, To           int32 // old and new weight, for WeightChanged
	Sum                int   // total weight of the live servers, for changes of the quorum
	Quorum, Hysteresis int
}

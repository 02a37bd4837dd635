package rollout

// LocalVersion is the state of a configuration set or a release on one node.
type LocalVersion struct {
	Subject Subject
	// State is the state of the latest roll-out.
	State string
	// Participates is true if the node takes part in the roll-outs of Subject. Otherwise the other fields are
	// zero.
	Participates bool
	// Number is the number of the version in use, or 0 if there is none.
	Number int
	// Behind is true if the node lacks the version that the cluster has agreed on.
	Behind bool
	// OldestSince is the Unix time of the first roll-out of the oldest version that the node keeps.
	OldestSince int64
}

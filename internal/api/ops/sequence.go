package ops

// SequenceMethod takes a [SequenceRequest], and returns an [Event] for each stop and each start. A note follows
// if the sequence has halted.
const SequenceMethod = "ops.run_sequence"

// SequenceRequest asks the cluster to stop, start or restart processes of one application in the order of its rules.
type SequenceRequest struct {
	Verb  Verb     `xmlrpc:"verb"`
	Names []string `xmlrpc:"names"`
	// Nodes has, for each name, the nick of the node on which the process starts, or "" if the rules choose. The list
	// may also be empty.
	Nodes []string `xmlrpc:"on,omitempty"`
	// Strategy is the name of a starting strategy. The default is that of the application.
	Strategy string `xmlrpc:"strategy,omitempty"`
	// Completes keeps a start from repeating the finished steps of a partly running application.
	Completes bool `xmlrpc:"complete,omitempty"`
}

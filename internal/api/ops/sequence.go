package ops

// SequenceMethod takes a [SequenceRequest], and returns an [Event] for each stop and each start. A note follows
// if the sequence has halted. The Node of a successful start is the nick of the node that runs the process.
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
	// IsSingle makes a start obey only the steps that are tied to the host of each process.
	IsSingle bool `xmlrpc:"single,omitempty"`
}

// SequenceResultMethod takes the name of an application, and returns a [SequenceResult] when its start sequence has ended.
const SequenceResultMethod = "ops.getSequenceResult"

// AllSequences takes the place of the name in SequenceResultMethod. It selects every application that restart_sequence
// would start because of a major failure. The result then has only Failures.
const AllSequences = "*"

// SequenceResult says how the start sequence of an application has ended.
type SequenceResult struct {
	// Failures lists the required processes that have failed, in start order. If none has failed, it lists those
	// that are down for another reason.
	Failures []SequenceFailure `xmlrpc:"failures"`
	// Size is the number of processes in the sequence.
	Size int `xmlrpc:"size"`
	// IsUp is true if any process of the sequence is starting or running.
	IsUp bool `xmlrpc:"up"`
	// IsFinished is true if all processes of the sequence have exited as expected.
	IsFinished bool `xmlrpc:"finished"`
}

// SequenceFailure says why a required process is down.
type SequenceFailure struct {
	Name   string `xmlrpc:"name"`
	Reason string `xmlrpc:"reason"`
}

// StartApplicationMethod takes an [ApplicationRequest], and returns an [ApplicationStart].
const StartApplicationMethod = "ops.start_application"

// ApplicationRequest asks for the start or the restart of a managed application by its start sequence.
type ApplicationRequest struct {
	Name string `xmlrpc:"name"`
	// Strategy is the name of a starting strategy.
	Strategy  string `xmlrpc:"strategy"`
	IsRestart bool   `xmlrpc:"restart,omitempty"`
}

// ApplicationStart is the outcome of an [ApplicationRequest].
type ApplicationStart struct {
	OK bool `xmlrpc:"ok"`
	// Code and Error are the fault to show, or 0 and "". If OK is true, the fault can only be ALREADY_STARTED.
	Code  int    `xmlrpc:"code"`
	Error string `xmlrpc:"error"`
	// Failures lists the required processes that are down, unless the fault says everything.
	Failures []SequenceFailure `xmlrpc:"failures"`
	// Problems has the failures that concern neither the fault nor a required process.
	Problems []Event `xmlrpc:"problems"`
}

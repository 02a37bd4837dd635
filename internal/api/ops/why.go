package ops

// Why is the result of ops.why. It explains the state of a process, a program, an app or a node. The type of a history
// record is a parameter, because the client does not import the history.
type Why[Record any] struct {
	Name  string `xmlrpc:"name"`
	State string `xmlrpc:"state"`
	// Text is the whole explanation, as scripts read it.
	Text string `xmlrpc:"text"`
	// Causes is sorted with the newest record first.
	Causes []Record `xmlrpc:"causes"`
	// Problems has the open problems of the subject. A query of one node has none.
	Problems []Problem `xmlrpc:"problems,omitempty"`
	// Summary describes the state like Text, but without problems, notes and causes.
	Summary []string `xmlrpc:"summary,omitempty"`
	// Notes has the findings in the configuration files. A query of one node has them even if the name is not loaded.
	Notes []ConfigNote `xmlrpc:"notes,omitempty"`
	// MaySharePort is true if replicas without the option port fail because something is in use.
	MaySharePort bool `xmlrpc:"shared_port,omitempty"`
}

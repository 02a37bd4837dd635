package ops

// Some methods return a type that belongs to a package of the daemon, which the client must not import. Each type in
// this file has the members of such a type that the client reads. A test of package api compares the two.

// HistoryRecord is an element of the result of ops.history; see history.Record.
type HistoryRecord struct {
	ID    int    `xmlrpc:"id"`
	Time  string `xmlrpc:"time"`
	Node  string `xmlrpc:"node"`
	Kind  string `xmlrpc:"kind"`
	Event string `xmlrpc:"event"`
	Text  string `xmlrpc:"text"`
}

// CrashReport is the result of ops.crash, and an element of that of ops.crashes; see crash.Report.
type CrashReport struct {
	Time   string          `xmlrpc:"time"`
	Node   string          `xmlrpc:"node"`
	Name   string          `xmlrpc:"name"`
	PID    int             `xmlrpc:"pid"`
	Core   string          `xmlrpc:"core"`
	CPU    float64         `xmlrpc:"cpu"`
	Memory float64         `xmlrpc:"memory"`
	Output []string        `xmlrpc:"output"`
	Around []HistoryRecord `xmlrpc:"around"`
	Text   string          `xmlrpc:"text"`
}

// LogLine is an element of the result of ops.logs, and a line of the log stream; see output.Line.
type LogLine struct {
	Time string `json:"time" xmlrpc:"time"`
	Node string `json:"node" xmlrpc:"node"`
	Name string `json:"name" xmlrpc:"name"`
	Text string `json:"text" xmlrpc:"text"`
	// Unread is set only in the notice for a node whose logs are missing or incomplete, and gives the reason.
	Unread string `json:"unread,omitempty" xmlrpc:"unread,omitempty"`
}

// Endpoint is an element of the result of ops.services; see discovery.Endpoint.
type Endpoint struct {
	Service string `xmlrpc:"service"`
	Address string `xmlrpc:"address"`
	Port    int    `xmlrpc:"port"`
	Name    string `xmlrpc:"name"`
	Node    string `xmlrpc:"node"`
}

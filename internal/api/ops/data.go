package ops

import (
	"cmp"
	"fmt"

	"github.com/supvisors/supvisors/internal/lib/shellword"
)

// DataPath, the name of an app, and "/save", "/move" or "/restore" form the URL path of a request about its data.
const DataPath = "/ops/data/"

// DataResultTrailer follows a saved archive. It has the DataResult in JSON, encoded as in a query. It is absent if the
// result is long, or if a proxy drops it.
const DataResultTrailer = "Supvisors-Result"

// DataConfirmHeader is "true" in a save whose client will POST to "/saved" once it has stored the archive, because the
// daemon cannot see a failure of the last writes. The response repeats the header if the daemon expects that request.
const DataConfirmHeader = "Supvisors-Confirm"

// The values of Data.ExportState.
const (
	ExportDone    = "exported"
	ExportNever   = "never"
	ExportUnknown = "unknown"
)

// The values of Data.State.
const (
	// DataFree means that the app is not sticky: each node on which it runs has data of its own.
	DataFree = "free"
	// DataReady means that the app may run on its data node.
	DataReady = "ready"
	// DataMoving means that the app is stopped while its data is sent or installed.
	DataMoving = "moving"
	// DataLost means that the data node is unreachable, has lost its data, or has older data than a copy.
	DataLost = "lost"
)

// OrOutdatedData ends a clause which says that a node has lost an app's data. Data with the mark of an earlier
// generation looks the same.
const OrOutdatedData = "or has data from before a move or a restore"

// AdviseLastResort returns a sentence with the condition and the cost of a restore. It follows the advice to bring an
// app's data back.
func AdviseLastResort(app string) string {
	return "Only if that is impossible, run supervisorctl data restore " + app +
		", which loses all writes since the copy or archive that it uses"
}

// AdviseOnOlderData returns a clause with the two ways on for an app whose data on node is older than a copy.
func AdviseOnOlderData(app, node string) string {
	return fmt.Sprintf("continue with the newer copy: supervisorctl data restore %s. "+
		"Or continue with the older data, and lose the later writes: supervisorctl data move %[1]s %s", app,
		shellword.Quote(node))
}

// Data describes the data of an app on one node.
type Data struct {
	App string `json:"app" xmlrpc:"app"`
	// Node is the nick of the data node. An app that is not sticky has one Data for each node on which it runs.
	Node       string `json:"node" xmlrpc:"node"`
	State      string `json:"state" xmlrpc:"state"`
	Generation int64  `json:"generation" xmlrpc:"generation"`
	// Absence says why the data node is down, such as "was shut down". It is "" unless a user took the node down.
	Absence string `json:"absence,omitempty" xmlrpc:"absence,omitempty"`
	// Size is in bytes. It is -1 if it is unknown.
	Size int64 `json:"size" xmlrpc:"size"`
	// CopyEvery is the option copy_every in seconds, or 0.
	CopyEvery int64 `json:"copy_every" xmlrpc:"copy_every"`
	// Copies has the copies that a restore can use: first the newest, then the older one.
	Copies []DataCopy `json:"copies" xmlrpc:"copies"`
	// ExportState says whether a save of the live data has completed.
	ExportState string `json:"export_state" xmlrpc:"export_state"`
	// ExportAge is the number of seconds since the snapshot of that save. It is -1 unless the state is ExportDone.
	ExportAge int64 `json:"export_age" xmlrpc:"export_age"`
	// States has the kept states on all nodes, newest first. It is set only if the request names the app.
	States []DataState `json:"states,omitempty" xmlrpc:"states,omitempty"`
	// Warnings has whole sentences, for example about a database that is missing from the data.
	Warnings []string `json:"warnings" xmlrpc:"warnings"`
}

// Summary describes the data in one line, which scripts read.
func (d Data) Summary() string { return d.summarize(d.State) }

// SummaryWithAbsence is like Summary, but is meant for people rather than scripts. If a user has shut down the data
// node, the line says so instead of calling the node lost.
func (d Data) SummaryWithAbsence() string { return d.summarize(cmp.Or(d.Absence, d.State)) }

func (d Data) summarize(state string) string {
	line := "data on " + d.Node
	switch d.State {
	case DataFree:
		line += " (not sticky)"
	case DataMoving, DataLost:
		line += " (" + state + ")"
	}
	if d.Size < 0 {
		line += ", size unknown"
	} else {
		line += ", " + FormatSize(float64(d.Size))
	}
	switch {
	case len(d.Copies) > 0:
		line += "; " + d.Copies[0].String()
	case d.CopyEvery > 0:
		line += "; no copy available"
	default:
		line += "; no copy"
	}
	switch d.ExportState {
	case ExportDone:
		return line + "; last exported " + FormatDataAge(d.ExportAge) + " ago"
	case ExportNever:
		return line + "; never exported"
	}
	return line + "; last export unknown"
}

// A DataCopy is a snapshot that another node keeps.
type DataCopy struct {
	Node string `json:"node" xmlrpc:"node"`
	// Age is the number of seconds since the copy was last known to equal the live data.
	Age int64 `json:"age" xmlrpc:"age"`
}

// String returns the node and the age of the copy.
func (c DataCopy) String() string {
	return fmt.Sprintf("copy on %s, %s old", c.Node, FormatDataAge(c.Age))
}

// FormatDataAge returns a number of seconds in the largest unit that gives at least 2.
func FormatDataAge(seconds int64) string {
	switch {
	case seconds >= 2*86400:
		return fmt.Sprint(seconds/86400, " days")
	case seconds >= 2*3600:
		return fmt.Sprint(seconds/3600, " hours")
	case seconds >= 2*60:
		return fmt.Sprint(seconds/60, " min")
	}
	return fmt.Sprint(seconds, " s")
}

// The values of DataState.Kind.
const (
	StateSnapshot = "snapshot"
	StateCopy     = "copy"
	StateSetAside = "set-aside"
)

// A DataState is earlier data of an app that a node keeps, and that a save or a restore can use.
type DataState struct {
	Name string `json:"name" xmlrpc:"name"`
	Kind string `json:"kind" xmlrpc:"kind"`
	Node string `json:"node" xmlrpc:"node"`
	// Age is in seconds. Size is in bytes, and is -1 if it is unknown.
	Age    int64  `json:"age" xmlrpc:"age"`
	Size   int64  `json:"size" xmlrpc:"size"`
	Reason string `json:"reason" xmlrpc:"reason"`
}

// NewUnknownStateError returns the error for a name that no DataState has.
func NewUnknownStateError(app, name string) error {
	return fmt.Errorf("no running node keeps %.100q: supervisorctl data %s lists the names, "+
		"and supervisorctl history lists the snapshots that were dropped", name, app)
}

// The values of DataRestore.Source.
const (
	FromArchive    = "archive"
	FromNewestCopy = "newest"
	FromOlderCopy  = "older"
	FromNothing    = "empty"
	FromState      = "state"
)

// A DataRestore is a request to replace the data of an app.
type DataRestore struct {
	App    string `json:"app" xmlrpc:"app"`
	Source string `json:"source" xmlrpc:"source"`
	// Node is the nick of the node that gets the data. The default is the data node, or else the node with the copy.
	Node string `json:"node,omitempty" xmlrpc:"node,omitempty"`
	// State is the name of a DataState if the source is FromState.
	State string `json:"state,omitempty" xmlrpc:"state,omitempty"`
	// IsForced accepts the archive of another app.
	IsForced bool `json:"force,omitempty" xmlrpc:"force,omitempty"`
}

// A DataResult describes a save, a restore or a move that has succeeded.
type DataResult struct {
	App string `json:"app" xmlrpc:"app"`
	// Node is the nick of the node that has the data now.
	Node string `json:"node" xmlrpc:"node"`
	// Size is the size of the data in bytes, without compression.
	Size int64 `json:"size" xmlrpc:"size"`
	// Notes and Warnings have whole sentences. A note says, for example, where the replaced data is.
	Notes    []string `json:"notes" xmlrpc:"notes"`
	Warnings []string `json:"warnings" xmlrpc:"warnings"`
}

// DataProgress says how far a save, a restore or a move has come.
type DataProgress struct {
	// Step is a phrase for people, such as "copying to host2".
	Step string `json:"step" xmlrpc:"step"`
	// Done and Total count the bytes of the step. They are 0 if they are unknown.
	Done  int64 `json:"done,omitempty" xmlrpc:"done,omitempty"`
	Total int64 `json:"total,omitempty" xmlrpc:"total,omitempty"`
}

// A DataEvent is a line of the response to a move or a restore. The last line has the result, or else a fault.
type DataEvent struct {
	Progress *DataProgress `json:"progress,omitempty" xmlrpc:"progress,omitempty"`
	Result   *DataResult   `json:"result,omitempty" xmlrpc:"result,omitempty"`
	Message  string        `json:"message,omitempty" xmlrpc:"message,omitempty"`
	Code     int           `json:"code,omitempty" xmlrpc:"code,omitempty"`
}

// ExplainStickiness returns a message that says which file keeps an app on its node, and how to allow failover again.
// The caller must make file printable.
func ExplainStickiness(app, node, file string) string {
	return fmt.Sprintf("%s is sticky because it has written %s, so it waits for %s instead of failing over; "+
		"if you can afford to lose such files, list them in disposable, and deploy", app, file, node)
}

// ExplainNoSpread says why the replicas of a sticky app share its data node, and how to spread them.
func ExplainNoSpread(app, node string) string {
	return fmt.Sprintf("all replicas of %s stay on %s, because the app is sticky and its data is there. "+
		"To spread them, list its files in disposable if they are plain files that you can afford to lose, "+
		"or set sticky=false if each node may have its own data. Then deploy and rebalance", app, node)
}

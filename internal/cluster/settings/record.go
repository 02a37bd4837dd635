package settings

import (
	"cmp"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/secret"
)

// Kind says what a record is about. Nodes store and replicate kinds that they do not know.
type Kind string

// The values of Kind.
const (
	// Count is the number of replicas that a user has set for the program Key.Name.
	Count Kind = "count"
	// Run says whether a user has last started or stopped a program or one of its replicas. The value is Started or
	// Stopped.
	Run Kind = "run"
	// HostStop marks the Run record with the same name as part of a host stop, which stops one node's processes. The
	// mark does not apply if the Run record is newer. The value is the nick of the node.
	HostStop Kind = "host_stop"
	// StopOfAll is written with each HostStop record, and applies as long as that record does. The value lists the
	// nodes whose "stop all" keeps the replica stopped; see stopHolders in package cluster.
	StopOfAll Kind = "stop_of_all"
	// TaskRun notes that the replica of a manual task has had the run that an earlier Run record has asked for. It is
	// named like the Run record of that replica. The value is Begun, Succeeded or Failed. With the value Pending, the
	// record precedes the Run record instead, and says that the run waits for a node.
	TaskRun Kind = "task_run"
	// Restarting records a restart of a whole program that is in progress; see BeginRestart. The value is empty at
	// first. If the node that accepted the restart abandons it, the value becomes the clock of the restart command.
	Restarting Kind = "restarting"
	// Restarted is the last restart with that name that has succeeded. The value is the clock of its command.
	Restarted Kind = "restarted"
	// HaltedRestart holds the Halt of the program Key.Name.
	HaltedRestart Kind = "halted_restart"
	// BadPage says that the front page of the program Key.Name has failed the site check of a command, and has not served
	// since. The value is a PageProblem.
	BadPage Kind = "bad_page"
	// Port is the first port that the Master has chosen for the program Key.Name, which has port=auto.
	Port Kind = "port"
	// Secret is the variable Key.Name for all programs and commands of an app. Its value is in Record.Secret.
	Secret Kind = "secret"
	// Reset deletes all earlier records of an application. It has no name and no value.
	Reset Kind = "reset"
	// Deployed has the clock of the last command that put a version of an app in use. It has no name. The value is the
	// clock of the last Reset that was known then.
	Deployed Kind = "deployed"
)

// The values of a record of the kind Run.
const (
	Started = "started"
	Stopped = "stopped"
)

// These are the values of a TaskRun record.
const (
	Pending   = "pending"
	Begun     = "begun"
	Succeeded = "succeeded"
	Failed    = "failed"
)

// Key identifies a setting.
type Key struct {
	Application string `json:"application"`
	Kind        Kind   `json:"kind"`
	Name        string `json:"name,omitempty"`
}

// Describe names a count, a stop or a secret for users, without its application.
func (k Key) Describe() string {
	if k.Kind == Run {
		return "stop " + k.Name
	}
	return string(k.Kind) + " " + k.Name
}

func (k Key) compare(other Key) int {
	return cmp.Or(cmp.Compare(k.Application, other.Application), cmp.Compare(k.Kind, other.Kind),
		cmp.Compare(k.Name, other.Name))
}

// Record is the value of a setting, or its removal.
type Record struct {
	Key
	Value     string `json:"value,omitempty"`
	IsRemoved bool   `json:"removed,omitempty"`
	// Secret is the value of a record of the kind Secret. It is not part of the record's JSON; see EncodeSecrets.
	Secret secret.String `json:"-"`
	// Configured is the value of the replicas option at the time when a Count was set.
	Configured int `json:"configured,omitempty"`
	// By is the user who changed the setting. It is zero if the cluster did.
	By caller.Caller `json:"by,omitzero"`
	// Clock is the timestamp of the change; see package hlc.
	Clock int64 `json:"clock"`
	// Node is the identifier of the writer. It decides between records with the same clock; see also copySecretAbove.
	Node string `json:"node"`
}

// IsLaterThan reports whether r wins over another record.
func (r Record) IsLaterThan(other Record) bool { return r.Version().Compare(other.Version()) > 0 }

// Version returns the place of the record in the order of all records.
func (r Record) Version() intent.Version { return intent.Version{Clock: r.Clock, Writer: r.Node} }

// Stamp returns the record without its content. A node acknowledges a record by publishing its stamp.
func (r Record) Stamp() Record { return Record{Key: r.Key, Clock: r.Clock, Node: r.Node} }

// File is the stored form of a node's settings.
type File struct {
	Lineage Lineage  `json:"lineage"`
	Records []Record `json:"records"`
	// Move is the ID of the last move of the node's roll-outs into another cluster that the records have followed.
	Move string `json:"move,omitempty"`
	// Displaced is not part of the file. The driver must store it elsewhere before it replaces the file.
	Displaced []Displaced `json:"-"`
}

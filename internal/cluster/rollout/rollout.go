// Package rollout decides how a new version reaches the nodes of a cluster, one after the other, and how they go back. A version is a set of
// configuration files or a release of a program.
//
// The package is pure: it has no goroutine, clock or I/O. All nodes keep one Rollout for each subject. The Master moves it on, and each node derives its
// own task from it. Any two states of a subject are ordered and the later one wins, so nodes agree after lost messages, a new Master or a partition.
package rollout

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/process/caller"
)

// Subject is what has versions, such as "set main" or "release shop".
type Subject string

// The kinds of subjects.
const (
	Set     = "set"
	Release = "release"
)

// MainSet is the set of users that name none.
const MainSet = "main"

// Of returns the subject of a kind and a name.
func Of(kind, name string) Subject { return Subject(kind + " " + name) }

// Kind returns Set or Release.
func (s Subject) Kind() string {
	kind, _, _ := strings.Cut(string(s), " ")
	return kind
}

// Name returns the name of the set or the release.
func (s Subject) Name() string {
	_, name, _ := strings.Cut(string(s), " ")
	return name
}

// Title names a version for users: "set 12", "set 3 of shop", "release 7 of shop".
func (s Subject) Title(v Version) string {
	if v.Number == 0 {
		return "the state before the first " + s.Kind()
	}
	title := s.Kind() + " " + strconv.Itoa(v.Number)
	if s != Of(Set, MainSet) {
		title += " of " + s.Name()
	}
	return title
}

// excludes reports whether two subjects cannot be rolled out at once. A set may change any program, so it is always alone.
func (s Subject) excludes(other Subject) bool {
	return s == other || s.Kind() == Set || other.Kind() == Set
}

// Version is one set or release. The zero value is what a node had before the first one.
type Version struct {
	Number   int    `json:"number"`
	Sum      string `json:"sum,omitempty"`      // SHA-256 of the content
	Size     int64  `json:"size,omitempty"`     // of the content
	File     string `json:"file,omitempty"`     // the name of the archive
	User     string `json:"user,omitempty"`     // who brought it
	Since    int64  `json:"since,omitempty"`    // Unix time of its first roll-out
	Replaces int    `json:"replaces,omitempty"` // the number that was in use then
	// Restores is the number of the earlier set whose files this set has again. Replaces is then that of the earlier set.
	Restores int `json:"restores,omitempty"`

	// Author is the caller who brought the version or went back to it, with the rights of that moment. Earlier
	// releases do not store it.
	Author caller.Caller `json:"author,omitzero"`

	// FileSum is the SHA-256 of the user's file, if the content is an archive that a node has made around that file.
	FileSum string `json:"file_sum,omitempty"`
}

// UserSum returns the SHA-256 of what the user has sent.
func (v Version) UserSum() string { return cmp.Or(v.FileSum, v.Sum) }

// Is reports whether two versions are the same. The sides of a partition may give one number to different contents.
func (v Version) Is(other Version) bool { return v.Number == other.Number && v.Sum == other.Sum }

// ID identifies a roll-out, and orders those of one subject.
type ID struct {
	Serial int    `json:"serial"`
	Began  int64  `json:"began"`  // Unix time in milliseconds
	Master string `json:"master"` // that began it
}

func (id ID) compare(other ID) int {
	return cmp.Or(cmp.Compare(id.Serial, other.Serial), cmp.Compare(id.Began, other.Began),
		cmp.Compare(id.Master, other.Master))
}

// Phase is how far a roll-out is. The numbers are stored. Their order settles a disagreement of two Masters: going back wins over going on, but not
// over the proof that all nodes were good.
type Phase int

// The phases.
const (
	Preparing Phase = 1 // all nodes fetch the version and prepare it
	Migrating Phase = 2 // the first node runs prepare_once
	Changing  Phase = 3 // the nodes try the version, one after the other
	Reverting Phase = 4 // the changed nodes go back, newest first
	Back      Phase = 5 // all have gone back
	Failed    Phase = 6 // a node could not go back
	Settling  Phase = 7 // all nodes were good and make the version their own
	Launching Phase = 8 // the Master starts new applications
	Done      Phase = 9
)

// Ended reports whether no node works on the roll-out any more.
func (p Phase) Ended() bool { return p == Back || p == Failed || p == Done }

// advances reports whether the version is still on trial.
func (p Phase) advances() bool { return p <= Changing }

// State returns the word that users see.
func (p Phase) State() string {
	return cmp.Or(map[Phase]string{Back: "back", Failed: "failed", Done: "done"}[p], "running")
}

// Degraded is the state of a roll-out whose version is in use although some processes that should run do not.
const Degraded = "degraded"

// Stage divides the phases Changing and Reverting. The numbers are stored. Earlier releases ignore the stage, and
// end these phases after InTurn.
type Stage int

// The stages. Reverting has only the first two.
const (
	InTurn     Stage = 0 // the nodes change one after the other
	Starting   Stage = 1 // the Master starts the managed processes that should run and do not
	Confirming Stage = 2 // all nodes judge the processes that have started since their turn
)

// A Note is a line of output about the work of one node.
type Note struct {
	Node  string `json:"node"`
	Stage Stage  `json:"stage,omitempty"`
	Text  string `json:"text"`
}

// Order is what a user asks for. Nodes are named by their nicks.
type Order struct {
	Subject  Subject       `json:"subject"`
	To       Version       `json:"to"`
	Again    bool          `json:"again,omitempty"`  // the nodes have To already, so it keeps its number and is not prepared
	Source   string        `json:"source,omitempty"` // the node that has the content first
	Nodes    []string      `json:"nodes"`            // that take part, in their order
	Parallel int           `json:"parallel"`         // how many change at once after the first
	Soak     time.Duration `json:"soak"`
	Starts   []string      `json:"starts,omitempty"` // applications that are new, in the order of their start
	By       caller.Caller `json:"by"`

	// Migrator is the node that runs prepare_once. If it is empty, the first of Nodes does.
	Migrator string `json:"migrator,omitempty"`
	// Scope names the managed processes that the version affects, as "group:process" or "group:*".
	Scope []string `json:"scope,omitempty"`
	// Tolerated names, in the same form, the managed processes whose failure causes no rollback, because they or
	// their whole application did not run before.
	Tolerated []string `json:"tolerated,omitempty"`
	// Autostart names the managed processes with autostart=true that the version adds. The Master starts each once.
	Autostart []string `json:"autostart,omitempty"`
	// HasScope is false if a node of an earlier release has planned or led the roll-out. Such a node drops the three
	// fields above, so the Master does not know which managed processes to start.
	HasScope bool `json:"has_scope,omitempty"`
}

// migrator returns the node that runs prepare_once.
func (o *Order) migrator() string { return cmp.Or(o.Migrator, o.Nodes[0]) }

// Rollout is the latest roll-out of a subject. Its slices never change.
type Rollout struct {
	ID ID `json:"id"`
	Order
	From     Version `json:"from"`
	FromID   ID      `json:"from_id"`  // of the roll-out that brought From
	Greatest int     `json:"greatest"` // of all numbers that were given out
	Phase    Phase   `json:"phase"`
	Turn     int     `json:"turn"`              // so many of Nodes have begun to change
	Good     int     `json:"good"`              // the first so many are good
	Undone   int     `json:"undone"`            // the last so many of Turn have gone back
	Culprit  string  `json:"culprit,omitempty"` // the node that was not good
	Text     string  `json:"text,omitempty"`    // why the nodes go back, or which application did not start
	Stuck    string  `json:"stuck,omitempty"`   // why nodes could not go back

	Stage Stage `json:"stage,omitempty"`
	// Confirmed is true if the stage Confirming has ended. It is false if an earlier release was the Master, or if a
	// node was lost. The Master then carries out the task Launch in the phase Launching.
	Confirmed bool `json:"confirmed,omitempty"`
	// Notes say what the nodes have restarted and judged.
	Notes []Note `json:"notes,omitempty"`
	// Judged counts the processes and templates that the nodes have restarted or judged.
	Judged int `json:"judged,omitempty"`
	// Failing describes the processes that should run and do not, but caused no rollback.
	Failing []string `json:"failing,omitempty"`
}

// State returns the word that users see.
func (r *Rollout) State() string {
	if r.Phase == Done && len(r.Failing) > 0 {
		return Degraded
	}
	return r.Phase.State()
}

// Complete returns the newest version with which all nodes were good.
func (r *Rollout) Complete() Version {
	if r.Phase >= Settling {
		return r.To
	}
	return r.From
}

// AuthorOf returns the caller who brought a version of this roll-out's subject. If an earlier release has stored the
// version, the author is known only as long as no later roll-out has begun. Otherwise the result is the zero value.
func (r *Rollout) AuthorOf(v Version) caller.Caller {
	if v.Author == (caller.Caller{}) && v.Is(r.To) {
		return r.By
	}
	return v.Author
}

func (r *Rollout) completeID() ID {
	if r.Phase >= Settling {
		return r.ID
	}
	return r.FromID
}

// compare orders all states of a subject. The complete version counts first, so a failure on one side of a partition cannot undo a success on the other.
func (r *Rollout) compare(o *Rollout) int {
	return cmp.Or(
		r.completeID().compare(o.completeID()), r.ID.compare(o.ID), cmp.Compare(r.Phase, o.Phase),
		cmp.Compare(r.Turn, o.Turn), cmp.Compare(r.Good, o.Good), cmp.Compare(r.Undone, o.Undone),
		cmp.Compare(r.Culprit, o.Culprit), cmp.Compare(r.Text, o.Text), cmp.Compare(r.Stuck, o.Stuck),
		// Earlier releases drop the fields below, so they must not decide before the others.
		cmp.Compare(r.Stage, o.Stage), slices.Compare(r.Failing, o.Failing), cmp.Compare(len(r.Notes), len(o.Notes)),
	)
}

// valid reports whether the counts fit the nodes. A peer or a damaged file may bring any numbers.
func (r *Rollout) valid() bool {
	return len(r.Nodes) > 0 && Preparing <= r.Phase && r.Phase <= Done &&
		0 <= r.Good && r.Good <= r.Turn && 0 <= r.Undone && r.Undone <= r.Turn && r.Turn <= len(r.Nodes)
}

// reverts reports whether a node has to be back at the former version by now.
func (r *Rollout) reverts(node string) bool {
	return r.Phase == Back || r.Phase == Failed ||
		r.Phase == Reverting && slices.Index(r.Nodes, node) >= r.Turn-r.Undone-1
}

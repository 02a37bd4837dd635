package rollout

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/git"
	"github.com/supvisors/supvisors/internal/process"
)

// Subject names a thing that has versions and can be rolled out, such as "set main" or "release shop".
type Subject string

// A subject is a set of configuration files, a release of a program, or an app, which has code and configuration.
const (
	Set     = "set"
	Release = "release"
	App     = "app"
)

// MainSet is the name of the configuration set that is used if the user does not name one.
const MainSet = "main"

// NewSubject returns the subject with the given kind and name.
func NewSubject(kind, name string) Subject { return Subject(kind + " " + name) }

// Kind returns Set, Release or App.
func (s Subject) Kind() string {
	kind, _, _ := strings.Cut(string(s), " ")
	return kind
}

// Name returns the name of the set, the release or the app.
func (s Subject) Name() string {
	_, name, _ := strings.Cut(string(s), " ")
	return name
}

// HasConfiguration reports whether a version can add, change and remove programs. A release only restarts them.
func (s Subject) HasConfiguration() bool { return s.Kind() != Release }

// Noun returns the word for one version of the subject.
func (s Subject) Noun() string {
	if s.Kind() == App {
		return "version"
	}
	return s.Kind()
}

// Title formats a version for users, for example "set 12", "set 3 of shop" or "release 7 of shop".
func (s Subject) Title(v Version) string {
	switch {
	case v.Number == 0 && s.Kind() == App:
		return "the state without " + s.Name()
	case v.Number == 0:
		return "the state before the first " + s.Kind()
	}
	title := s.Noun() + " " + strconv.Itoa(v.Number)
	if s != NewSubject(Set, MainSet) {
		title += " of " + s.Name()
	}
	return title
}

// conflictsWith reports whether two subjects cannot be rolled out at the same time. A configuration set may
// change any program, so it conflicts with every subject.
func (s Subject) conflictsWith(other Subject) bool {
	return s == other || s.Kind() == Set || other.Kind() == Set
}

// Version describes one version of a configuration set or release. The zero value stands for the state of a
// node before the first roll-out.
type Version struct {
	Number int `json:"number"`
	// Sum is the SHA-256 hash of the content, and Size is its length in bytes.
	Sum  string `json:"sum,omitempty"`
	Size int64  `json:"size,omitempty"`
	// File is the file name of the archive.
	File string `json:"file,omitempty"`
	// User is the name of the user who uploaded the version.
	User string `json:"user,omitempty"`
	// Since is the Unix time of the version's first roll-out.
	Since int64 `json:"since,omitempty"`
	// Replaces is the number of the version that was in use before that first roll-out.
	Replaces int `json:"replaces,omitempty"`
	// Restores is the number of the earlier set whose files this set restores in a manual rollback. Replaces is
	// then copied from that earlier set.
	Restores int `json:"restores,omitempty"`

	// Author is the caller who uploaded the version or requested a rollback to it, with the permissions that
	// the caller had at that time. A version that an older release has stored may lack it.
	Author caller.Caller `json:"author,omitzero"`

	// FileSum is the SHA-256 hash of the user's file. It is set if a node has wrapped that file in an archive, or if
	// the client reports that it has repacked the archive of an app.
	FileSum string `json:"file_sum,omitempty"`

	// Commit is the Git commit of the files. It is not part of any sum, and a stored version may lack it.
	Commit git.Commit `json:"commit,omitzero"`

	App AppVersion `json:"app,omitzero"`
}

// UserSum returns the SHA-256 hash of the file that the user uploaded.
func (v Version) UserSum() string { return cmp.Or(v.FileSum, v.Sum) }

// Is reports whether two versions are the same. It also compares the hashes, because the two sides of a network
// partition may assign the same number to different contents.
func (v Version) Is(other Version) bool { return v.Number == other.Number && v.Sum == other.Sum }

// ID identifies a roll-out. IDs order the roll-outs of one subject where their timestamps do not; see order.go.
type ID struct {
	Serial int `json:"serial"`
	// StartedAt is the Unix time in milliseconds at which the roll-out started.
	StartedAt int64 `json:"began"`
	// Master is the nickname of the Master that started the roll-out.
	Master string `json:"master"`
}

func (id ID) compare(other ID) int {
	return cmp.Or(cmp.Compare(id.Serial, other.Serial), cmp.Compare(id.StartedAt, other.StartedAt),
		cmp.Compare(id.Master, other.Master))
}

// Phase is the progress of a roll-out. The numeric values are persisted. If two Masters disagree, the greater
// phase wins: a rollback overrides an unfinished roll-out, but only a user's cancellation overrides a roll-out that
// was healthy on all nodes.
type Phase int

// These are the phases of a roll-out.
const (
	// In the phase Preparing, all nodes download and prepare the version.
	Preparing Phase = 1
	// In the phase Migrating, one node runs the prepare_once command.
	Migrating Phase = 2
	// In the phase Changing, the nodes switch to the new version one after the other.
	Changing Phase = 3
	// In the phase RollingBack, the changed nodes perform their rollback in reverse order.
	RollingBack Phase = 4
	// RolledBack means that the rollback has finished without errors.
	RolledBack Phase = 5
	// RollbackFailed means that the rollback has failed on at least one node.
	RollbackFailed Phase = 6
	// In the phase Committing, all nodes have proved healthy and make the new version permanent.
	Committing Phase = 7
	// In the phase Launching, the Master starts the new applications and stores the counts of replicas.
	Launching Phase = 8
	// Done means that the roll-out has finished and the new version is in use.
	Done Phase = 9
)

// Ended reports whether the roll-out has finished, successfully or not.
func (p Phase) Ended() bool { return p == RolledBack || p == RollbackFailed || p == Done }

// allowsRollback reports whether the version is still on trial, so that a rollback can start.
func (p Phase) allowsRollback() bool { return p <= Changing }

// State returns the name of the phase as users see it: "running", "done", "back" or "failed".
func (p Phase) State() string {
	return cmp.Or(map[Phase]string{RolledBack: "back", RollbackFailed: "failed", Done: "done"}[p], "running")
}

// Degraded is the state of a roll-out whose version is in use although some processes that should run do not, the
// after command has failed, or a front page does not serve.
const Degraded = "degraded"

// Stage subdivides the phases Changing and RollingBack. The numeric values are persisted.
type Stage int

// These are the stages. A rollback uses only InTurn and Starting.
const (
	// In the stage InTurn, the nodes switch versions one after the other.
	InTurn Stage = 0
	// In the stage Starting, the Master starts the managed processes that should run but do not, and waits for
	// the replicas to reach their final counts.
	Starting Stage = 1
	// In the stage Confirming, each node checks the processes that have started since it switched versions.
	Confirming Stage = 2
	// In the stage Finishing, which ends the phase Launching, one node runs the after command.
	Finishing Stage = 3
)

// Request describes the roll-out that a user asks for. Nodes are named by their nicknames.
type Request struct {
	Subject Subject `json:"subject"`
	To      Version `json:"to"`
	// ReusesVersion is true if the nodes already have the version To on disk, as in a manual rollback. The
	// version then keeps its number and is not prepared again.
	ReusesVersion bool `json:"again,omitempty"`
	// Source is the node that initially holds the content.
	Source string `json:"source,omitempty"`
	// Nodes lists the participating nodes, in the order in which they switch versions.
	Nodes []string `json:"nodes"`
	// Parallel is the number of nodes that may switch at the same time after the first node.
	Parallel int `json:"parallel"`
	// Soak is how long the programs of a node must stay healthy with the new version.
	Soak time.Duration `json:"soak"`
	// Starts lists the applications that the version adds, in start order.
	Starts []string      `json:"starts,omitempty"`
	By     caller.Caller `json:"by"`

	// Migrator is the node that runs prepare_once. If it is empty, a release uses the first entry of Nodes, and an
	// app or a set has no such command.
	Migrator string `json:"migrator,omitempty"`
	// Migrations lists the programs of a set whose prepare_once that node runs, in this order.
	Migrations []process.Namespec `json:"migrations,omitempty"`
	// MigrationTimeout is that node's prepare_timeout, or the time for all Migrations. It is 0 without prepare_once.
	MigrationTimeout time.Duration `json:"migration_timeout,omitempty"`
	// Scope names the managed processes that the version affects, as "group:process" or "group:*".
	Scope []string `json:"scope,omitempty"`
	// Tolerated names the managed processes whose failure causes no rollback, because they or their whole
	// application were not running before the roll-out. The format is the same as in Scope.
	Tolerated []string `json:"tolerated,omitempty"`
	// Autostart names the managed processes that the Master starts once: those with autostart=true that the version
	// adds, and the required steps that it adds to an existing application with a start_sequence.
	Autostart []string `json:"autostart,omitempty"`
	// ChangedSteps lists the required steps whose command a set changes.
	ChangedSteps []ChangedStep `json:"changed_steps,omitempty"`
	// Prelude is zero unless a set adds or changes a required step before a process that it restarts, or adds a
	// dependency that would otherwise start too late.
	Prelude Prelude `json:"prelude,omitzero"`
	// Additions lists the new programs of a set. Predecessors lists the removed processes that prevent an early start
	// of these programs. Both are used only to explain a failure.
	Additions    []Addition `json:"additions,omitempty"`
	Predecessors []string   `json:"predecessors,omitempty"`

	// Succession is zero unless a set adds or removes a process with the policy QUORUM.
	Succession Succession `json:"succession,omitzero"`

	// CarriedStops lists the programs that were stopped everywhere, and stay stopped although the set changes their kind.
	CarriedStops []KindChange `json:"carried_stops,omitempty"`

	// Replicas describes the replicated programs that the version affects.
	Replicas []cluster.ReplicaChange `json:"replicas,omitempty"`
	// IsAllAtOnce is true if all nodes switch at the same time, because nothing runs yet that could go down, or because
	// a rollback would fail in every order.
	IsAllAtOnce bool `json:"all_at_once,omitempty"`
	Pace        Pace `json:"pace,omitzero"`

	// IsFinal is true if the roll-out is never undone. Its failures are only reported.
	IsFinal bool `json:"final,omitempty"`
	// IsRollback is true for the rollback command, which neither a lost node nor a second rollback cancels.
	IsRollback bool `json:"is_rollback,omitempty"`
	// IsForced is true if the roll-out ignores the budgets of unavailable replicas.
	IsForced bool `json:"forced,omitempty"`
	// IsSpareOptional is true if a deploy continues without a spare that has failed.
	IsSpareOptional bool `json:"spare_optional,omitempty"`
	// JudgedByRequests lists the programs whose real requests can fail the version; see RequestTally.
	JudgedByRequests []process.Namespec `json:"judged_by_requests,omitempty"`
	// CodeNodes lists the entries of Nodes that get the code of an app, in the order of preference for prepare_once.
	CodeNodes []string `json:"code_nodes,omitempty"`
	// DataNode is the node that has the data of a sticky app. The roll-out cannot succeed without it.
	DataNode string `json:"data_node,omitempty"`
	// DataGeneration is the generation of that data if this roll-out makes the app sticky, and otherwise 0.
	DataGeneration int64 `json:"data_generation,omitempty"`
	// WaivedGeneration is the generation of the data on a lost node that the version does not need, or 0. The app runs
	// without that data while the version is on trial. The app stays sticky until the commit, so after a rollback it
	// waits for the lost node again.
	WaivedGeneration int64 `json:"waived_generation,omitempty"`
	// Sick lists the nodes that are up, but left out. Each is missing from Nodes, or is in Rollout.LeftOut.
	Sick []string `json:"sick,omitempty"`
	// AfterNodes lists the nodes that can run the after command.
	AfterNodes []string `json:"after_nodes,omitempty"`
	// Warnings holds the findings of the preflight check that users see with the progress.
	Warnings []string `json:"warnings,omitempty"`
	// Claims lists the domain names of the version To.
	Claims []DomainClaim `json:"domains,omitempty"`
	// PagesBefore has the responses from before the roll-out, for the site check.
	PagesBefore PagesBefore `json:"pages_before,omitempty"`

	request07
}

// migrator returns the node that runs prepare_once.
func (o *Request) migrator() string { return cmp.Or(o.Migrator, o.Nodes[0]) }

// Rollout is the replicated state of the latest roll-out of a subject. Its slices are never modified in place,
// so copies may share them.
type Rollout struct {
	ID ID `json:"id"`
	Request
	From Version `json:"from"`
	// FromID identifies the roll-out that installed the version From.
	FromID ID `json:"from_id"`
	// FromClaims lists the domain names of the version From.
	FromClaims []DomainClaim `json:"from_domains,omitempty"`
	// Clock is the timestamp of the command that started the roll-out; see package hlc. FromClock is that of the last
	// command that asked for the version From, which may be the cancellation of this roll-out.
	Clock     int64 `json:"clock,omitempty"`
	FromClock int64 `json:"from_clock,omitempty"`
	// MaxSerial is the greatest serial of the roll-outs that this one has won against, if that exceeds its own.
	MaxSerial int `json:"max_serial,omitempty"`
	// Outranked is the greatest ID of a complete roll-out that has lost against a later command with a smaller ID.
	Outranked ID       `json:"outranked,omitzero"`
	Ancestry  Ancestry `json:"ancestry,omitzero"`
	// Displaced lists the versions that have lost at the end of a partition, sorted by their new numbers.
	Displaced []Displaced `json:"displaced,omitempty"`
	// MaxNumber is the greatest version number that has been assigned for this subject.
	MaxNumber int   `json:"greatest"`
	Phase     Phase `json:"phase"`
	// StartedNodes is the number of leading entries of Nodes that have started to switch versions.
	StartedNodes int `json:"turn"`
	// HealthyNodes is the number of leading entries of Nodes that have passed their health check.
	HealthyNodes int `json:"good"`
	// RolledBackNodes is the number of started nodes, counted from the end, whose rollback is over.
	RolledBackNodes int `json:"undone"`
	// FailedNode is the node that caused the rollback, if any.
	FailedNode string `json:"culprit,omitempty"`
	// Reason explains why the rollback started, or which application failed to start.
	Reason string `json:"text,omitempty"`
	// Failure has the parts of Reason, if a report had them. Readers use DescribeFailure, which needs none.
	Failure progress.Failure `json:"failure,omitzero"`
	// RollbackErrors has one line for each node on which the rollback failed.
	RollbackErrors string `json:"stuck,omitempty"`

	Stage Stage `json:"stage,omitempty"`
	// Round counts how often the stages Starting and Confirming have been repeated because replicas may have moved.
	// It is 0 outside the phase Changing. Lost lists the nodes that were down when the last repetition began.
	Round int      `json:"round,omitempty"`
	Lost  []string `json:"lost,omitempty"`
	// Confirmed is true if the stage Confirming has completed. It is false if a node was lost or restarted. In that
	// case, the Master runs the task Launch in the phase Launching.
	Confirmed bool `json:"confirmed,omitempty"`
	// Notes describe which processes the nodes have restarted and checked.
	Notes []Note `json:"notes,omitempty"`
	// Checked counts the processes and templates that the nodes have restarted or health-checked.
	Checked int `json:"judged,omitempty"`
	// Failing describes the processes that should run and do not, but caused no rollback.
	Failing []string `json:"failing,omitempty"`

	// LeftOut lists the entries of Nodes that were lost or sick, and without which the roll-out has continued.
	LeftOut []string `json:"left_out,omitempty"`
	// AfterNode is the node that the Master has chosen for the after command.
	AfterNode string `json:"after_node,omitempty"`
	// AfterFailure repeats the entry that a failure of that command has added to Failing.
	AfterFailure string `json:"after_failure,omitempty"`
	// LeftFiles repeats the entries of Failing that are about written files which the new version of an app lacks.
	LeftFiles []string `json:"left_files,omitempty"`
	// SiteStep is the progress of the site check. BadPages repeats the entries that this check has added to Failing.
	SiteStep SiteStep `json:"site_step,omitempty"`
	BadPages []string `json:"bad_pages,omitempty"`

	// NodesAhead is the number of started nodes, counted from the end, whose turn has not come; see Pace.EarlyNodes.
	NodesAhead int `json:"nodes_ahead,omitempty"`
	// EarlyReturns lists the nodes that roll back ahead of their turn; see Pace.ReturnsEarly.
	EarlyReturns []string `json:"early_returns,omitempty"`
	// DroppedSpares names the spares that have failed, and without which the roll-out has continued.
	DroppedSpares []string `json:"dropped_spares,omitempty"`

	// Uninformed lists the nodes that did not learn of the rollback, if they are enough to complete the roll-out on
	// their side of a partition. IsRollbackFinal is true once the Master has seen that they have not done so.
	Uninformed      []string `json:"uninformed,omitempty"`
	IsRollbackFinal bool     `json:"rollback_final,omitempty"`

	Times Times `json:"times,omitzero"`
}

// State returns the state of the roll-out as users see it: the result of Phase.State, or Degraded.
func (r *Rollout) State() string {
	if r.Phase == Done && len(r.Failing) > 0 {
		return Degraded
	}
	return r.Phase.State()
}

// Complete returns the newest version that has proved healthy on all participating nodes.
func (r *Rollout) Complete() Version {
	if r.Phase >= Committing {
		return r.To
	}
	return r.From
}

// AuthorOf returns the caller who uploaded the given version of this roll-out's subject. For a version that an
// older release stored, the author is only known until the next roll-out starts. After that, AuthorOf returns
// the zero value.
func (r *Rollout) AuthorOf(v Version) caller.Caller {
	if v.Author == (caller.Caller{}) && v.Is(r.To) {
		return r.By
	}
	return v.Author
}

func (r *Rollout) completeID() ID {
	if r.Phase >= Committing {
		return r.ID
	}
	return r.FromID
}

// compare defines a total order on the roll-out states of one subject. It compares the complete versions first,
// so a failed roll-out on one side of a partition cannot undo a successful roll-out on the other side.
func (r *Rollout) compare(o *Rollout) int {
	return cmp.Or(
		r.compareCommands(o), r.ID.compare(o.ID), cmp.Compare(r.Phase, o.Phase),
		cmp.Compare(r.StartedNodes, o.StartedNodes), cmp.Compare(r.HealthyNodes, o.HealthyNodes),
		cmp.Compare(r.RolledBackNodes, o.RolledBackNodes),
		cmp.Compare(r.FailedNode, o.FailedNode), cmp.Compare(r.Reason, o.Reason),
		cmp.Compare(r.RollbackErrors, o.RollbackErrors),
		// A stored copy may lack the following fields, so these fields must be compared last.
		cmp.Compare(r.Round, o.Round), cmp.Compare(r.Stage, o.Stage),
		slices.Compare(r.Failing, o.Failing), cmp.Compare(len(r.Notes), len(o.Notes)),
		slices.Compare(r.LeftOut, o.LeftOut), cmp.Compare(r.AfterNode, o.AfterNode),
		cmp.Compare(o.NodesAhead, r.NodesAhead), slices.Compare(r.EarlyReturns, o.EarlyReturns),
		slices.Compare(r.Sick, o.Sick), slices.Compare(r.DroppedSpares, o.DroppedSpares),
		cmp.Compare(r.doubtProgress(), o.doubtProgress()), slices.Compare(r.Uninformed, o.Uninformed),
		r.Times.compare(o.Times), cmp.Compare(r.Failure.Cause, o.Failure.Cause),
		cmp.Compare(r.SiteStep, o.SiteStep), cmp.Compare(r.AfterFailure, o.AfterFailure),
		slices.Compare(r.LeftFiles, o.LeftFiles),
	)
}

// isValid reports whether the phase and the node counters are in range. A peer or a corrupt file may supply
// arbitrary values.
func (r *Rollout) isValid() bool {
	return len(r.Nodes) > 0 && Preparing <= r.Phase && r.Phase <= Done &&
		0 <= r.HealthyNodes && r.HealthyNodes <= r.StartedNodes && 0 <= r.RolledBackNodes &&
		r.RolledBackNodes <= r.StartedNodes && r.StartedNodes <= len(r.Nodes) && 0 <= r.NodesAhead
}

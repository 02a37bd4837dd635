package api

import (
	"context"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/rpc"
)

// Rollouts brings sets and releases to the nodes. Its errors are faults.
type Rollouts interface {
	PlanSet(context.Context, SetRequest) (SetPlan, error)
	// ApplySet returns the roll-out when it has begun; the zero value if all nodes have the set already.
	ApplySet(context.Context, SetRequest) (Rollout, error)
	Fleet(context.Context) FleetStatus
	// DeployBack begins the roll-out of a kept release, 0 for the one before, or ends the one that runs.
	DeployBack(ctx context.Context, name string, number int, o RolloutOptions) (Rollout, error)
	// Releases returns those of the names, or all that the caller has.
	Releases(ctx context.Context, names []string) (ReleaseStatus, error)
	// Watch calls changed with the latest roll-out of each set and release, and again after each step, until ctx ends. It asks no other node.
	Watch(ctx context.Context, changed func(Rollout))
	// Follow returns a roll-out when it has ended or has more than seen lines, or after some seconds. The serial 0 stands for the latest, at once.
	Follow(ctx context.Context, subject rollout.Subject, serial, seen int) (Rollout, error)
	// FollowOutput is Follow for a release. It also returns when a command of the release has output beyond the cursor.
	FollowOutput(ctx context.Context, name string, serial, seen int, cursor string) (RolloutOutput, error)
	// LocalVersions returns the state of each set and release as this node knows it. It does not wait.
	LocalVersions() []LocalVersion
}

// LocalVersion is the state of a set or a release on one node.
type LocalVersion struct {
	Subject rollout.Subject
	State   string // of the latest roll-out
	Takes   bool   // the node takes part in the roll-outs of Subject; if not, the other fields are zero
	Number  int    // of the version in use, 0 for none
	Behind  bool   // the node does not have the version that the cluster has agreed on
}

// Rollout is a roll-out as clients see it. Without one, all members are empty.
type Rollout struct {
	Name      string   `xmlrpc:"name"`   // of the set or the release
	Number    int      `xmlrpc:"number"` // of its version
	Set       int      `xmlrpc:"set"`    // the same for a set, 0 for a release
	Serial    int      `xmlrpc:"serial"` // counts the roll-outs of that name
	User      string   `xmlrpc:"user"`
	Node      string   `xmlrpc:"node"` // that changes now, or that was not good
	Text      string   `xmlrpc:"text"` // why it goes back; else its last line
	State     string   `xmlrpc:"state"`
	Withdrawn bool     `xmlrpc:"withdrawn"` // the nodes go back, or have gone back
	Lines     []string `xmlrpc:"lines"`
	Failing   []string `xmlrpc:"failing"` // the processes that should run and do not, each with the reason
}

// RolloutOf returns what clients see of a roll-out.
func RolloutOf(r rollout.Rollout) Rollout {
	if r.Phase == 0 {
		return Rollout{}
	}
	shown := Rollout{
		Name:      r.Subject.Name(),
		Number:    r.To.Number,
		Serial:    r.ID.Serial,
		User:      r.By.User,
		Node:      r.Node(),
		Text:      r.Cause(),
		State:     r.State(),
		Failing:   r.Failing,
		Withdrawn: rollout.Reverting <= r.Phase && r.Phase <= rollout.Failed,
		Lines:     r.Lines(),
	}
	if r.Subject.Kind() == rollout.Set {
		shown.Set = r.To.Number
	}
	if shown.Text == "" {
		shown.Text = shown.Lines[len(shown.Lines)-1]
	}
	return shown
}

// RolloutOptions say how a version goes from node to node.
type RolloutOptions struct {
	First          string
	Parallel       int
	Soak           time.Duration
	WithoutMissing bool
}

const (
	// DefaultSoak is how many seconds changed processes have to stay RUNNING.
	DefaultSoak = 10
	maxSoak     = 24 * 60 * 60
)

// NewRolloutOptions checks the options of a client. soak is in seconds.
func NewRolloutOptions(first string, parallel, soak int, withoutMissing bool) (RolloutOptions, error) {
	if parallel < 1 || soak < 0 || soak > maxSoak {
		return RolloutOptions{}, rpc.NewFault(rpc.IncorrectParameters,
			"parallel is at least 1, and soak between 0 and 86400 seconds")
	}
	return RolloutOptions{
		First:          first,
		Parallel:       parallel,
		Soak:           time.Duration(soak) * time.Second,
		WithoutMissing: withoutMissing,
	}, nil
}

func rolloutMembers(soak int) []rpc.Param {
	return []rpc.Param{
		{Name: "first", Kind: rpc.String, Doc: "the nick of the node that changes first"},
		{Name: "parallel", Kind: rpc.Int, Default: 1, Doc: "how many nodes change at once after the first"},
		{Name: "soak", Kind: rpc.Int, Default: soak, Doc: "seconds for which changed processes have to stay RUNNING"},
		{Name: "without_missing", Kind: rpc.Boolean, Doc: "leave out nodes that do not answer"},
	}
}

// rolloutOptions reads the members of rolloutMembers from the first of the arguments.
func rolloutOptions(a rpc.Args) (RolloutOptions, error) {
	return NewRolloutOptions(member[string](a, "first"), member[int](a, "parallel"), member[int](a, "soak"),
		member[bool](a, "without_missing"))
}

func rolloutMethods(r Rollouts) []rpc.Method {
	return append(slices.Concat(setMethods(r), releaseMethods(r)), rolloutOutputMethod(r), rpc.Method{
		Name:   "ops.rollout",
		Doc:    "Wait until a roll-out has more lines or has ended, 20 seconds at most.",
		Access: rpc.Read,
		Params: optionsParam(rpc.Param{
			Name:    "set",
			Kind:    rpc.String,
			Default: rollout.MainSet,
			Doc:     "the name of the set",
		},
			rpc.Param{Name: "release", Kind: rpc.String, Doc: "the name of a release, in place of a set"},
			rpc.Param{Name: "serial", Kind: rpc.Int, Doc: "of the roll-out; without it, the latest one comes at once"},
			rpc.Param{Name: "seen", Kind: rpc.Int, Doc: "how many lines the client has"}),
		Result: rpc.Result{Kind: rpc.Struct, Doc: "the roll-out with all its lines so far", Type: Rollout{}},
		Fn: func(ctx context.Context, a rpc.Args) (any, error) {
			subject := rollout.Of(rollout.Set, member[string](a, "set"))
			release := member[string](a, "release")
			if release != "" {
				subject = rollout.Of(rollout.Release, release)
			}
			if caller.From(ctx).Programs != "" {
				if release == "" {
					return nil, notHis(string(subject))
				}
				if _, err := r.Releases(ctx, []string{release}); err != nil {
					return nil, err
				}
			}
			return r.Follow(ctx, subject, member[int](a, "serial"), member[int](a, "seen"))
		},
	})
}

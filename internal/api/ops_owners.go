package api

import (
	"context"

	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// Owners gives access to the leases of processes with the partition policy QUORUM. Such a process runs only on
// the node that holds its lease, which a majority of the voting nodes grants.
type Owners interface {
	List() []ops.Owner
	Voters() []string
	// ConfirmVoters activates the configured list of voting nodes without approval from a majority of the
	// stored list. It returns the new list.
	ConfirmVoters() ([]string, error)
	// RetireVoter deletes a node that is being removed from the list of voting nodes. It fails if the majority
	// needs that node.
	RetireVoter(ctx context.Context, nick string) error
	// NoMajority returns a message if this node cannot reach a majority of the voting nodes. It returns "" if
	// the node can, or if no process has the policy QUORUM.
	NoMajority() string
	// RebootWarning returns a message if a reboot of the nodes with these nicks would leave a program or job that
	// needs a lease without a majority of the voting nodes. Otherwise it returns "".
	RebootWarning(nicks []string) string
	Ownership(process.Namespec) process.Ownership
	// Seize starts a process on this node without a lease.
	Seize(context.Context, process.Namespec) error
	// StopJobs stops the schedules of jobs with the policy QUORUM on all nodes. ResumeJobs resumes them.
	StopJobs(context.Context, intent.Command, []process.Namespec) error
	ResumeJobs([]process.Namespec)
}

// ownerMethods returns the RPC methods for leases and voting nodes. owners is nil for a standalone daemon.
func ownerMethods(owners Owners) []rpc.Method {
	return []rpc.Method{
		{
			Name:   "ops.owners",
			Doc:    "List which node holds the lease of each exclusive process.",
			Access: rpc.Read,
			Result: rpc.Result{
				Kind: rpc.Array,
				Doc:  "name, node, fencing token, and the seconds until the lease ends",
				Type: []ops.Owner(nil),
			},
			Fn: func(context.Context, rpc.Args) (any, error) {
				if owners == nil {
					return []ops.Owner{}, nil
				}
				return owners.List(), nil
			},
		},
		{
			Name:   "ops.voters",
			Doc:    "List the nodes that vote on leases, and report whether this node reaches a majority of them.",
			Access: rpc.Read,
			Result: rpc.Result{
				Kind: rpc.Struct,
				Doc:  "voters, and problem, which is empty with a majority",
				Type: ops.Voting{},
			},
			Fn: func(context.Context, rpc.Args) (any, error) {
				if owners == nil {
					return ops.Voting{}, nil
				}
				return ops.Voting{Voters: owners.Voters(), Problem: owners.NoMajority()}, nil
			},
		},
		{
			Name:   "ops.confirm_voters",
			Access: rpc.Admin,
			Doc:    "Activate the configured voters after a restore or the loss of the majority. Processes may run twice.",
			Result: rpc.Result{Kind: rpc.Array, Doc: "the nicks of the voters", Type: []string(nil)},
			Fn: func(context.Context, rpc.Args) (any, error) {
				if owners == nil {
					return nil, rpc.NewFault(rpc.NotApplicable, "only a cluster has voters, and this daemon is "+
						"not in a cluster")
				}
				return owners.ConfirmVoters()
			},
		},
		{
			Name:   "ops.seize",
			Doc:    "Force an exclusive process to start on this node without a majority. The process may then run twice.",
			Access: rpc.Admin,
			Params: []rpc.Param{{Name: "name", Kind: rpc.String, Doc: "the name of the process"}},
			Result: param.AlwaysTrue,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				if owners == nil {
					return nil, rpc.NewFault(rpc.NotApplicable,
						"only a cluster has leases: use supervisorctl start instead")
				}
				return true, faults.WithSubject(a.String(0), owners.Seize(ctx, process.ParseNamespec(a.String(0))))
			},
		},
	}
}

package api

import (
	"context"
	"fmt"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// Owners knows the leases of the processes under QUORUM.
type Owners interface {
	List() []Owner
	Voters() []string
	// ConfirmVoters puts the configured voters in force without a majority of the stored ones, and returns them.
	ConfirmVoters() ([]string, error)
	// RetireVoter takes a node that is being removed out of the voters. It fails if the majority needs that node.
	RetireVoter(ctx context.Context, nick string) error
	// NoMajority says that this node reaches no majority of the voters; "" if it does, or if no rule says QUORUM.
	NoMajority() string
	Ownership(process.Namespec) process.Ownership
	// Seize starts a process here without a lease.
	Seize(context.Context, process.Namespec) error
	// StopJobs ends the schedules of jobs under QUORUM on all nodes, and ResumeJobs continues them.
	StopJobs(context.Context, []process.Namespec) error
	ResumeJobs([]process.Namespec)
}

// Owner is the lease of a process.
type Owner struct {
	Name  string  `xmlrpc:"name"`
	Node  string  `xmlrpc:"node"`
	Token int64   `xmlrpc:"token"`
	Until float64 `xmlrpc:"until"` // seconds from now, unless it is renewed
}

func (o Owner) namespec() process.Namespec { return process.ParseNamespec(o.Name) }

// Voting is the answer of ops.voters.
type Voting struct {
	Voters  []string `xmlrpc:"voters"`
	Problem string   `xmlrpc:"problem"` // "no majority …"; "" with one, and if no rule says QUORUM
}

// ownerMethods returns the rows. Without a cluster, owners is nil and no process has one.
func ownerMethods(owners Owners) []rpc.Method {
	return []rpc.Method{
		{
			Name:   "ops.owners",
			Doc:    "Tell which node has the lease of each process under QUORUM.",
			Access: rpc.Read,
			Result: rpc.Result{
				Kind: rpc.Array,
				Doc:  "name, node, fencing token, and the seconds until the lease ends",
				Type: []Owner(nil),
			},
			Fn: func(context.Context, rpc.Args) (any, error) {
				if owners == nil {
					return []Owner{}, nil
				}
				return owners.List(), nil
			},
		},
		{
			Name:   "ops.voters",
			Doc:    "Tell which nodes vote on leases, and whether this node reaches a majority of them.",
			Access: rpc.Read,
			Result: rpc.Result{
				Kind: rpc.Struct,
				Doc:  "voters, and problem, which is empty with a majority",
				Type: Voting{},
			},
			Fn: func(context.Context, rpc.Args) (any, error) {
				if owners == nil {
					return Voting{}, nil
				}
				return Voting{Voters: owners.Voters(), Problem: owners.NoMajority()}, nil
			},
		},
		{
			Name:   "ops.confirm_voters",
			Access: rpc.Admin,
			Doc:    "Put the configured voters in force after a restore or the loss of the majority. Processes may run twice.",
			Result: rpc.Result{Kind: rpc.Array, Doc: "the nicks of the voters", Type: []string(nil)},
			Fn: func(context.Context, rpc.Args) (any, error) {
				if owners == nil {
					return nil, rpc.NewFault(rpc.NotApplicable, "only a cluster has voters")
				}
				return owners.ConfirmVoters()
			},
		},
		{
			Name:   "ops.seize",
			Doc:    "Start a process under QUORUM on this node although it has no majority. It may then run twice.",
			Access: rpc.Admin,
			Params: []rpc.Param{{Name: "name", Kind: rpc.String, Doc: "of the process"}},
			Result: always,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				if owners == nil {
					return nil, rpc.NewFault(rpc.NotApplicable, "only a cluster has leases: start it")
				}
				return true, about(a.String(0), owners.Seize(ctx, process.ParseNamespec(a.String(0))))
			},
		},
	}
}

// ownerLines says who has the lease of a process, or why no node can get it.
func ownerLines(owners Owners, ns process.Namespec) []string {
	if owners == nil || !owners.Ownership(ns).Leased {
		return nil
	}
	if owners.Ownership(ns).Job.Stopped {
		return []string{"a user has stopped the job in the whole cluster: " +
			"supervisorctl start " + ns.String() + " resumes it"}
	}
	if why := owners.NoMajority(); why != "" {
		return []string{"it is under QUORUM, and " + why}
	}
	for _, o := range owners.List() {
		if o.Name == ns.String() {
			return []string{fmt.Sprintf("%s owns it with the token %d; its lease ends in %.0f s unless it is renewed",
				o.Node, o.Token, o.Until)}
		}
	}
	return nil
}

// refuseWithoutMajority refuses a request that would start a process under QUORUM.
func refuseWithoutMajority(owners Owners, view *cluster.View, r cluster.Request) error {
	if owners == nil || owners.NoMajority() == "" {
		return nil
	}
	var wanted process.Namespec
	switch r := r.(type) {
	case cluster.StartApplication:
		wanted.Group = r.Name
	case cluster.RestartApplication:
		wanted.Group = r.Name
	case cluster.StartProcesses:
		wanted = process.ParseNamespec(r.Namespec)
	case cluster.RestartProcesses:
		wanted = process.ParseNamespec(r.Namespec)
	}
	if app := view.Application(wanted.Group); app != nil {
		for _, p := range app.Processes {
			if (wanted.WholeGroup() || p.Namespec == wanted) && owners.Ownership(p.Namespec).Leased {
				return rpc.NewFault(rpc.Failed, p.Namespec.String()+": "+owners.NoMajority())
			}
		}
	}
	return nil
}
